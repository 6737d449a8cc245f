-- Made of parley.lua by `make docs`: change that file, not this one.
-- Wireshark dissector for the chat protocol (port 1300) and the warm-up service (1301).
-- Put this file into Wireshark's folder for personal Lua plugins: Help, About Wireshark,
-- Folders. It needs Wireshark 3.6 or later, with Lua 5.2 to 5.4.

local chat = Proto("parley", "Parley Chat")
local sum = Proto("parley_sum", "Parley Warm-up")

local f = {
  line = ProtoField.string("parley.line", "Line"),
  request = ProtoField.bool("parley.request", "Sent by the client"),
  command = ProtoField.string("parley.command", "Command"),
  user = ProtoField.string("parley.user", "User"),
  text = ProtoField.string("parley.text", "Text"),
  count = ProtoField.uint32("parley.count", "Count"),
  id = ProtoField.uint64("parley.id", "Message number"),
  answer_to = ProtoField.framenum("parley.answer_to", "Answer to", base.NONE, frametype.REQUEST),
  answered_in = ProtoField.framenum("parley.answered_in", "Answered in", base.NONE, frametype.RESPONSE),
  time = ProtoField.relative_time("parley.time", "Time since the command"),
}
chat.fields = f

local sum_line = ProtoField.string("parley_sum.line", "Line")
sum.fields = { sum_line }

local refused = ProtoExpert.new("parley.refused", "The server refused this", expert.group.RESPONSE_CODE, expert.severity.WARN)
local unknown = ProtoExpert.new("parley.unknown", "Not a line of the protocol", expert.group.MALFORMED, expert.severity.ERROR)
local no_request = ProtoExpert.new("parley.no_request", "An answer without a command", expert.group.SEQUENCE, expert.severity.ERROR)
chat.experts = { refused, unknown, no_request }

local tcp_stream = Field.new("tcp.stream")

-- The words of the client: what stands behind them.
local commands = {
  login = "user", msg = "text", privmsg = "user text", sync = "", async = "", inbox = "", help = "",
  stamp = "", history = "text", search = "text", token = "text",
}

-- The words of the server. A message is not an answer.
local answers = {
  loginok = "", loginerr = "text", modeok = "", msgok = "count", msgerr = "text", inbox = "count",
  supported = "text", cmderr = "text", history = "count", search = "count", tokenok = "",
}
local messages = { msg = true, privmsg = true }
local blocks = { inbox = true, history = true, search = true }

-- What is known of each TCP stream, and of each line once it has been seen.
local streams, seen = {}, {}
function chat.init()
  streams, seen = {}, {}
end

-- stream_of returns what is known of a packet's stream. The first pass of tshark -2 may
-- have no fields, and then the client's address has to do.
local function stream_of(pinfo, from_client)
  local host, port = pinfo.dst, pinfo.dst_port
  if from_client then host, port = pinfo.src, pinfo.src_port end
  local number = tcp_stream()
  local key = number and number.value or tostring(host) .. " " .. port
  streams[key] = streams[key] or { first = 1, last = 0, block = 0 }
  return streams[key]
end

-- add_parts adds the parts of a line that a form names, such as "user text".
local function add_parts(tree, range, form, from)
  for part in form:gmatch("%a+") do
    local rest = range:raw(from)
    if #rest == 0 then return end
    local length = #rest
    if part ~= "text" then length = (rest:find(" ", 1, true) or #rest + 1) - 1 end
    if length == 0 then return end
    local piece = range(from, length)
    if part == "count" then
      tree:add(f.count, piece, tonumber(piece:raw()) or 0)
    else
      tree:add(f[part], piece, piece:string(ENC_UTF_8))
    end
    from = from + length + 1
    if from >= range:len() then return end
  end
end

-- pair ties an answer to its command. It remembers what it found, because Wireshark
-- dissects packets again in any order.
local function pair(key, stream, from_client, word, line, pinfo)
  if seen[key] then return seen[key] end
  local this = { number = pinfo.number, time = pinfo.rel_ts }
  seen[key] = this
  if from_client and stream.refused then
    stream.refused = false
  elseif from_client then
    stream.last = stream.last + 1
    stream[stream.last] = this
  elseif stream.block > 0 and not answers[word] then
    stream.block = stream.block - 1
  elseif not messages[word] then
    stream.block = blocks[word] and tonumber(line:match("^%a+ (%d+)") or 0) or 0
    local asked = stream[stream.first]
    if asked then
      stream[stream.first] = nil
      stream.first = stream.first + 1
      this.asked, asked.answer = asked, this
    else
      this.alone = true
      stream.refused = line == "cmderr line too long" -- before the end of that line (P-8)
    end
  end
  return this
end

local function add_time(tree, asked, answer)
  local seconds = answer.time - asked.time
  tree:add(f.time, NSTime.new(math.floor(seconds), math.floor((seconds % 1) * 1e9 + 0.5))):set_generated()
end

-- dissect_line shows one line, without its newline, and returns what it is called.
local function dissect_line(range, tree, pinfo, from_client, key)
  local stream = stream_of(pinfo, from_client)
  local line = range:len() > 0 and range:raw() or ""
  local item = tree:add(chat, range)
  item:add(f.request, range, from_client):set_generated()
  if range:len() > 0 then item:add(f.line, range, range:string(ENC_UTF_8)) end

  local from = 0
  local id, stamp = line:match("^@(%d+) (%S+ )")
  if id and not from_client then
    item:add(f.id, range(1, #id), UInt64(id))
    from = 2 + #id + #stamp
  end
  local word = line:match("^%a+", from + 1) or ""
  local is_message = not from_client and messages[word] == true
  local form = (from_client and commands[word]) or (is_message and "user text") or (not from_client and answers[word])
  local this = pair(key, stream, from_client, word, line, pinfo)

  if form then
    item:add(f.command, range(from, #word), word)
    if from + #word + 1 < range:len() then add_parts(item, range, form, from + #word + 1) end
  else
    item:add_proto_expert_info(unknown)
  end
  if word:match("err$") and not from_client then item:add_proto_expert_info(refused) end
  -- Other errors may be the last line of a connection, which answers nothing (P-72, P-75).
  local answer = word ~= "cmderr" or line == "cmderr command not supported"
  if this.alone and answer then item:add_proto_expert_info(no_request) end
  if this.asked then
    item:add(f.answer_to, this.asked.number):set_generated()
    add_time(item, this.asked, this)
  elseif this.answer then
    item:add(f.answered_in, this.answer.number):set_generated()
    add_time(item, this, this.answer)
  end
  item:append_text(": " .. (form and word or "?"))
  return form and word or "?"
end

-- each_line calls dissect for every line in a buffer, and asks for more bytes if the
-- last one is incomplete.
local function each_line(buffer, pinfo, dissect)
  local from, size = 0, buffer:len()
  local bytes = buffer:raw()
  while from < size do
    local newline = bytes:find("\n", from + 1, true)
    if not newline then
      pinfo.desegment_offset = from
      pinfo.desegment_len = DESEGMENT_ONE_MORE_SEGMENT
      return size
    end
    local length = newline - 1 - from
    if length > 0 and bytes:byte(newline - 1) == 13 then length = length - 1 end
    dissect(buffer(from, length), from)
    from = newline
  end
  return size
end

-- is_from_client tells the sides apart by the port: that of the server was chosen by
-- hand, with "Decode As" too.
local function is_from_client(pinfo)
  return pinfo.dst_port == pinfo.match_uint
end

function chat.dissector(buffer, pinfo, tree)
  pinfo.cols.protocol = "PARLEY"
  local from_client = is_from_client(pinfo)
  local names = {}
  local size = each_line(buffer, pinfo, function(range, from)
    local key = pinfo.number .. ":" .. from
    names[#names + 1] = dissect_line(range, tree, pinfo, from_client, key)
  end)
  if #names > 0 then
    pinfo.cols.info = (from_client and "> " or "< ") .. table.concat(names, ", ")
  end
  return size
end

function sum.dissector(buffer, pinfo, tree)
  pinfo.cols.protocol = "PARLEY-SUM"
  return each_line(buffer, pinfo, function(range)
    local item = tree:add(sum, range)
    if range:len() > 0 then
      item:add(sum_line, range, range:string(ENC_UTF_8))
      pinfo.cols.info = range:string(ENC_UTF_8)
    end
  end)
end

local ports = DissectorTable.get("tcp.port")
ports:add(1300, chat)
ports:add(1301, sum)
