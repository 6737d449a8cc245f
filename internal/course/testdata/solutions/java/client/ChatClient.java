import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** A chat client with a menu. Start it with: java client/ChatClient.java [HOST [PORT]] */
public class ChatClient {
    enum State { DISCONNECTED, CONNECTED, AUTHORIZED }

    /** What the menu shows, what it runs, and the states in which that is possible. */
    record Action(String text, Function function, Set<State> states) {}

    interface Function {
        void run() throws IOException;
    }

    private static final Set<State> ONLINE = EnumSet.of(State.CONNECTED, State.AUTHORIZED);

    private final List<Action> availableActions = List.of(
        new Action("Connect", this::connectToServer, EnumSet.of(State.DISCONNECTED)),
        new Action("Disconnect", this::disconnectFromServer, ONLINE),
        new Action("Log in", this::login, ONLINE),
        new Action("Send a message to everybody", this::sendPublicMessage, ONLINE),
        new Action("Send a private message", this::sendPrivateMessage, ONLINE),
        new Action("Read the inbox", this::readInbox, ONLINE),
        new Action("List who is connected", this::listUsers, ONLINE),
        new Action("Try the last command", this::lastCommand, ONLINE),
        new Action("Quit", this::quit, EnumSet.allOf(State.class)));

    private final BufferedReader keyboard = new BufferedReader(new InputStreamReader(System.in));
    private final String host;
    private final int port;
    private State currentState = State.DISCONNECTED;
    private Socket connection; // null while disconnected
    private InputStream input; // reads from the connection

    ChatClient(String host, int port) {
        this.host = host;
        this.port = port;
    }

    public static void main(String[] arguments) {
        String host = arguments.length > 0 ? arguments[0] : "127.0.0.1";
        int port = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 1300;
        new ChatClient(host, port).run();
    }

    /** Shows the menu and runs what the user chooses, until the user quits. */
    void run() {
        while (true) {
            System.out.println("\nYou are " + currentState.toString().toLowerCase() + ".");
            for (Action action : availableActions) {
                if (action.states().contains(currentState)) {
                    System.out.println("  " + (availableActions.indexOf(action) + 1) + "  " + action.text());
                }
            }
            choose();
        }
    }

    private void quit() {
        disconnectFromServer();
        System.exit(0);
    }

    /** Runs one action. If it fails, the connection is of no use any more. */
    private void choose() {
        try {
            String choice = ask("Your choice: ").strip();
            if (!choice.matches("[1-9]")) {
                System.out.println("Type one of the numbers.");
                return;
            }
            Action action = availableActions.get(Integer.parseInt(choice) - 1);
            if (action.states().contains(currentState)) {
                action.function().run();
            } else {
                System.out.println("This is not possible now.");
            }
        } catch (IOException error) {
            System.out.println("Error: " + error.getMessage());
            disconnectFromServer();
        }
    }

    /** Asks the user for a line. */
    private String ask(String question) throws IOException {
        System.out.print(question);
        System.out.flush();
        String line = keyboard.readLine();
        if (line == null) {
            quit();
        }
        return line;
    }

//| 0
    private void connectToServer() throws IOException {
        // TODO step 1: Connect a socket to host and port. Store it in connection, and change
        // currentState. What happens if nobody listens there? Look at choose().
        System.out.println("TODO step 1: connect");
//| 1-
    /** Connects, and asks the server to send messages only when the client reads its inbox. */
    private void connectToServer() throws IOException {
        connection = new Socket(host, port);
//| 4-
        input = new BufferedInputStream(connection.getInputStream());
//| 1-
        currentState = State.CONNECTED;
//| 0-2
        // TODO step 3: Ask for sync mode, before you send anything else.
//| 3-
        sendCommand("sync", "");
//| 0-3
        // TODO step 4: Read the answer. Show an error if it is not "modeok".
//| 4-
        String answer = getServersResponse();
        if (!answer.equals("modeok")) {
            System.out.println("The server has no sync mode: " + answer);
        }
//|
    }

//| 0-1
    private void disconnectFromServer() {
        // TODO step 2: Close the connection, if there is one, and change currentState.
        System.out.println("TODO step 2: disconnect");
//| 2-
    /** Closes the connection, if there is one. */
    private void disconnectFromServer() {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (IOException error) {
            System.out.println("Error: " + error.getMessage());
        }
        connection = null;
        currentState = State.DISCONNECTED;
//|
    }

//| 0-2
    private void sendCommand(String command, String arguments) throws IOException {
        // TODO step 3: Send one line: the command, and the arguments after a space if there are any.
        // A line ends with one "\n". Text is UTF-8.
        System.out.println("TODO step 3: send " + command + " " + arguments);
//| 3-
    /** Sends one line: the command, and the arguments after a space if there are any. */
    private void sendCommand(String command, String arguments) throws IOException {
        String line = arguments.isEmpty() ? command : command + " " + arguments;
        connection.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
//|
    }

//| 0-3
    private String readOneLine() throws IOException {
        // TODO step 4: Read up to the next "\n", and return the line without it. One read() can
        // return half a line, or two. Throw an IOException if the server has closed the connection.
        System.out.println("TODO step 4: read a line");
        return "";
//| 4-
    /** Returns the next line from the server, without its end. */
    private String readOneLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = input.read(); next != '\n'; next = input.read()) {
            if (next < 0) {
                throw new EOFException("the server has closed the connection");
            }
            line.write(next);
        }
        return line.toString(StandardCharsets.UTF_8).replaceFirst("\r$", "");
//|
    }

//| 0-3
    private String getServersResponse() throws IOException {
        // TODO step 4: Return the answer to the last command. Until the server has changed to sync
        // mode, messages of others may come first. They begin with "msg " or "privmsg ".
        return readOneLine();
//| 4-
    /** Returns the answer to the last command. Messages of others may come before it. */
    private String getServersResponse() throws IOException {
        String line = readOneLine();
        while (line.startsWith("msg ") || line.startsWith("privmsg ")) {
            line = readOneLine();
        }
        return line;
//|
    }

//| 0-4
    private void login() throws IOException {
        // TODO step 5: Ask for a name, and send it with "login". If the answer is "loginok", the
        // user is authorized. Otherwise, show the reason.
        System.out.println("TODO step 5: log in");
//| 5-
    /** Asks for a name and logs in with it. */
    private void login() throws IOException {
        sendCommand("login", ask("Your name: "));
        String answer = getServersResponse();
        if (answer.equals("loginok")) {
            currentState = State.AUTHORIZED;
            System.out.println("You are logged in.");
        } else {
            System.out.println("You are not logged in: " + answer);
        }
//|
    }

//| 0-5
    private void sendPublicMessage() throws IOException {
        // TODO step 6: Ask for a text, and send it with "msg". Show how many people got it, or why
        // the server refused it.
        System.out.println("TODO step 6: send a message");
//| 6-
    /** Asks for a text and sends it to everybody. */
    private void sendPublicMessage() throws IOException {
        sendCommand("msg", ask("Your message: "));
        showReceipt();
//|
    }

//| 0-7
    private void sendPrivateMessage() throws IOException {
        // TODO step 8: Ask for the recipient and the text, and send both with "privmsg".
        System.out.println("TODO step 8: send a private message");
//| 8-
    /** Asks for a recipient and a text, and sends the text to that user only. */
    private void sendPrivateMessage() throws IOException {
        String recipient = ask("To: ");
        sendCommand("privmsg", recipient + " " + ask("Your message: "));
        showReceipt();
//|
    }
//| 6-

    /** Shows the answer to a message. */
    private void showReceipt() throws IOException {
        String answer = getServersResponse();
        if (answer.startsWith("msgok ")) {
            System.out.println("Sent. Recipients: " + answer.substring(6));
        } else {
            System.out.println("Not sent: " + answer);
        }
    }
//|

//| 0-8
    private void readInbox() throws IOException {
        // TODO step 9: Send "inbox". The answer is "inbox" and a number. So many lines follow: "msg"
        // or "privmsg", the sender, and the text. Show public and private messages differently.
        System.out.println("TODO step 9: read the inbox");
//| 9-
    /** Shows all messages that have arrived since the last time. */
    private void readInbox() throws IOException {
        sendCommand("inbox", "");
        String answer = getServersResponse();
        if (!answer.startsWith("inbox ")) {
            System.out.println("The inbox cannot be read: " + answer);
            return;
        }
        int count = Integer.parseInt(answer.substring(6));
        System.out.println("New messages: " + count);
        for (int i = 0; i < count; i++) {
            String[] message = readOneLine().split(" ", 3);
            String note = message[0].equals("privmsg") ? " (private)" : "";
            System.out.println(message[1] + note + ": " + message[2]);
        }
//|
    }

//| 0-6
    private void listUsers() throws IOException {
        // TODO step 7: The protocol does not say how a client gets this list. Find out from what a
        // finished client sends.
        System.out.println("TODO step 7: list who is connected");
//| 7-
    /** Shows the names of all clients. */
    private void listUsers() throws IOException {
        sendCommand("users", "");
        System.out.println("Answer: " + getServersResponse());
//|
    }

//| 0-21
    private void lastCommand() throws IOException {
        // TODO extra: There is one more command that the protocol does not mention.
        System.out.println("TODO extra: try the last command");
//| 22-
    /** Shows a joke. */
    private void lastCommand() throws IOException {
        sendCommand("joke", "");
        System.out.println(getServersResponse().replaceFirst("^joke ", ""));
//|
    }
}
