// Made of internal/rules/lines.toml by `make docs`: change that file, not this one.

/** @typedef {{ kind: string, form: RegExp, means: string, rules: string }} Form */

/** The lines of the client. The first form that matches a line applies. @type {Form[]} */
export const client = [
  { kind: "msg", form: /^msg .+$/s, means: "send this to everybody", rules: "P-50" },
  { kind: "privmsg", form: /^privmsg (?<to>[^ ]+) .+$/s, means: "send this to {to} only", rules: "P-51, P-52" },
  { kind: "login", form: /^login (?<name>.+)$/s, means: "take the name {name}", rules: "P-22" },
  { kind: "sync", form: /^sync$/s, means: "put messages into my inbox from now on", rules: "P-41" },
  { kind: "async", form: /^async$/s, means: "send me messages at once from now on", rules: "P-41" },
  { kind: "inbox", form: /^inbox$/s, means: "give me the messages in my inbox", rules: "P-53" },
  { kind: "help", form: /^help$/s, means: "which commands are there?", rules: "P-56" },
  { kind: "users", form: /^users$/s, means: "who is here?", rules: "P-55" },
  { kind: "joke", form: /^joke$/s, means: "tell me a joke", rules: "P-57" },
  { kind: "stamp", form: /^stamp$/s, means: "number and date every message from now on", rules: "X-3" },
  { kind: "history", form: /^history$/s, means: "give me the newest messages", rules: "X-5" },
  { kind: "history", form: /^history (?<n>\d+)$/s, means: "give me the newest {n:message}", rules: "X-5" },
  { kind: "history", form: /^history before (?<id>\d+)( \d+)?$/s, means: "give me messages from before number {id}", rules: "X-5" },
  { kind: "history", form: /^history since (?<id>\d+)( \d+)?$/s, means: "give me messages from after number {id}", rules: "X-5, X-8" },
  { kind: "search", form: /^search .+$/s, means: "find messages with these words", rules: "X-10" },
  { kind: "token", form: /^token .+$/s, means: "here is the access token", rules: "X-12" },
];

/** The lines of the server. The first form that matches a line applies. @type {Form[]} */
export const server = [
  { kind: "message", form: /^msg (?<from>[^ ]+) (?<text>.*)$/s, means: "{from} sent this to everybody", rules: "P-50" },
  { kind: "message", form: /^(?<privately>privmsg) (?<from>[^ ]+) (?<text>.*)$/s, means: "{from} sent this to you only", rules: "P-51" },
  { kind: "message", form: /^@(?<id>\d+) (?<time>[^ ]+) msg (?<from>[^ ]+) (?<text>.*)$/s, means: "{from} sent this to everybody; it is message number {id}", rules: "P-50, X-3" },
  { kind: "message", form: /^@(?<id>\d+) (?<time>[^ ]+) (?<privately>privmsg) (?<from>[^ ]+) (?<text>.*)$/s, means: "{from} sent this to you only; private messages have number 0", rules: "P-51, X-3" },
  { kind: "msgok", form: /^msgok (?<count>\d+)$/s, means: "the message went to {count:recipient}", rules: "P-50" },
  { kind: "msgok", form: /^msgok (?<count>\d+) (?<id>\d+) (?<time>[^ ]+)$/s, means: "the message went to {count:recipient}, as number {id}", rules: "P-50, X-4" },
  { kind: "msgerr", form: /^msgerr (?<text>spam, blocked for (?<seconds>\d+) s)$/s, means: "refused: too many messages within a second; blocked for {seconds:second}", rules: "P-60, P-61" },
  { kind: "msgerr", form: /^msgerr (?<text>unauthorized)$/s, means: "refused: log in before you send private messages", rules: "P-52" },
  { kind: "msgerr", form: /^msgerr (?<text>recipient busy)$/s, means: "refused: the recipient cannot take it now; try again later", rules: "P-71" },
  { kind: "msgerr", form: /^msgerr (?<text>.*)$/s, means: "refused: {text}", rules: "P-52" },
  { kind: "loginok", form: /^loginok$/s, means: "the name is yours", rules: "P-22" },
  { kind: "loginerr", form: /^loginerr (?<text>.*)$/s, means: "no login: {text}; the old name stays", rules: "P-22, P-23, P-24" },
  { kind: "modeok", form: /^modeok$/s, means: "done: the mode has changed", rules: "P-41, X-3" },
  { kind: "block", form: /^inbox (?<count>\d+)$/s, means: "your inbox: {count:message}", rules: "P-53" },
  { kind: "users", form: /^users (?<words>.*)$/s, means: "everybody who is here, in the order of connecting", rules: "P-55" },
  { kind: "block", form: /^history (?<count>\d+)$/s, means: "the history: {count:message}", rules: "X-6" },
  { kind: "block", form: /^history (?<count>\d+)(?<gap> gap)$/s, means: "the history: {count:message}; some older ones are no longer stored", rules: "X-6, X-7" },
  { kind: "block", form: /^search (?<count>\d+)$/s, means: "found: {count:message}", rules: "X-10" },
  { kind: "supported", form: /^supported (?<words>.*)$/s, means: "the commands of this server", rules: "P-56" },
  { kind: "joke", form: /^joke (?<text>.*)$/s, means: "a joke", rules: "P-57" },
  { kind: "tokenok", form: /^tokenok$/s, means: "the token is right: you are a member now", rules: "X-12" },
  { kind: "unwelcome", form: /^cmderr (?<text>(kicked|banned)([ :].*)?|address not allowed)$/s, means: "the operator excludes you, and the server ends the connection", rules: "P-75" },
  { kind: "unwelcome", form: /^cmderr (?<text>token required|wrong token|token needs TLS)$/s, means: "refused: this server needs the right access token, over TLS or loopback", rules: "X-12, X-13" },
  { kind: "cmderr", form: /^cmderr (?<text>too many requests)$/s, means: "refused: your address has sent too many such commands or too much text; try again later", rules: "P-76" },
  { kind: "cmderr", form: /^cmderr (?<text>line too long)$/s, means: "refused: the line was longer than the server allows", rules: "P-8" },
  { kind: "cmderr", form: /^cmderr (?<text>server full)$/s, means: "the server is full and ends the connection", rules: "P-72" },
  { kind: "cmderr", form: /^cmderr (?<text>.*)$/s, means: "refused: the server does not know this command", rules: "P-30" },
];
