// A complete handler: it keeps a budget. docs/integrate/events.md explains it. It needs Java 25 and Gson.
//
//     java -cp gson.jar Handler.java PORT FILE      with HANDLER_SECRET set, it checks signatures
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.*;

import com.google.gson.*;
import com.sun.net.httpserver.*;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

public class Handler {
    record Entry(String state, BigDecimal amount) {}

    static final String SECRET = System.getenv("HANDLER_SECRET");
    static final Map<String, String> STATES =
        Map.of("try", "reserved", "confirm", "booked", "cancel", "cancelled", "call", "paid", "notify", "noted");
    static final Map<String, Entry> books = new HashMap<>();
    static final Map<String, String> keysByOperation = new HashMap<>();
    static Path file;

    // A newer call for the same operation replaces the older one.
    static void book(String key, Entry entry, String operation) {
        String older = keysByOperation.put(operation, key);
        if (older != null) books.put(older, new Entry("cancelled", BigDecimal.ZERO));
        books.put(key, entry);
    }

    // One line has the key and the booking, so they are stored together. In a database, use one transaction.
    static synchronized Object handle(JsonObject event) throws IOException {
        String key = event.get("event_key").getAsString(), phase = event.get("phase").getAsString();
        boolean rejects = new JsonPrimitive("reject").equals(event.get("decision"));
        BigDecimal amount = !rejects && event.get("variables") instanceof JsonObject variables && variables.has("amount")
            ? variables.get("amount").getAsBigDecimal() : BigDecimal.ZERO;
        String known = books.containsKey(key) ? books.get(key).state() : null;
        boolean isTry = phase.equals("try");
        if (isTry && "cancelled".equals(known)) return Map.of("alertMessage", "This try was cancelled.");
        if (isTry && amount.doubleValue() > 10_000) return Map.of("alertMessage", "There is no budget for this amount.");
        // A known key acts no more. Only a reservation can still be confirmed, and it or a payment cancelled.
        if (known == null || known.equals("reserved") && !isTry || known.equals("paid") && phase.equals("cancel")) {
            boolean refunds = phase.equals("call") && event.get("variables") instanceof JsonObject sent && sent.has("undoes");
            String state = refunds ? "refunded" : STATES.get(phase);
            String operation = event.has("operation_key") ? event.get("operation_key").getAsString() : key;
            Files.writeString(file, key + " " + state + " " + amount + " " + operation + "\n", CREATE, APPEND, SYNC);
            book(key, new Entry(state, amount), operation);
        }
        if (isTry && amount.doubleValue() > 1_000) return Map.of("alertMessage", "This is more than usual.", "weakBlock", true);
        return phase.equals("call") ? Map.of("outcome", "paid", "variables", Map.of("receipt", key)) : Map.of();
    }

    static synchronized Object sums() {
        var sums = new TreeMap<String, BigDecimal>();
        books.values().forEach(entry -> sums.merge(entry.state(), entry.amount(), BigDecimal::add));
        sums.remove("cancelled");
        return sums;
    }

    static boolean isSigned(Headers headers, String body) throws GeneralSecurityException {
        String sent = headers.getFirst("webhook-timestamp"), found = String.valueOf(headers.getFirst("webhook-signature"));
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(SECRET.getBytes(UTF_8), "HmacSHA256"));
        byte[] signed = (headers.getFirst("webhook-id") + "." + sent + "." + body).getBytes(UTF_8);
        String wanted = "v1," + Base64.getEncoder().encodeToString(mac.doFinal(signed));
        return MessageDigest.isEqual(wanted.getBytes(UTF_8), found.getBytes(UTF_8))
            && Math.abs(System.currentTimeMillis() / 1000 - Long.parseLong(sent)) < 300;
    }

    static void answer(HttpExchange call, int status, Object value) throws IOException {
        byte[] body = new Gson().toJson(value).getBytes(UTF_8);
        call.getResponseHeaders().set("content-type", "application/json");
        call.sendResponseHeaders(status, body.length);
        call.getResponseBody().write(body);
        call.close();
    }

    public static void main(String[] arguments) throws IOException {
        file = Path.of(arguments[1]);
        for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
            String[] words = line.split(" ");
            book(words[0], new Entry(words[1], new BigDecimal(words[2])), words[3]);
        }
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])), 256);
        server.createContext("/", call -> {
            try {
                String body = new String(call.getRequestBody().readAllBytes(), UTF_8);
                if (call.getRequestMethod().equals("GET")) answer(call, 200, sums());
                else if (SECRET != null && !isSigned(call.getRequestHeaders(), body)) answer(call, 401, Map.of());
                else answer(call, 200, handle(JsonParser.parseString(body).getAsJsonObject().getAsJsonObject("data")));
            } catch (GeneralSecurityException | RuntimeException error) {
                answer(call, 500, error.toString());
            }
        });
        server.start();
    }
}
