package dev.quorate.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Stands between a web server and a {@link Handler}. It checks the signature, gives a repeat the first answer,
 * remembers nothing of a block, and refuses a try or call that was cancelled.
 */
public final class HandlerKit {
    /** The largest call that is read. */
    public static final int BODY_BYTES_MAX = 16 * 1024 * 1024;

    private final Handler handler;
    private final Lookup.Options options;
    private final HandlerStore store;
    private final List<SecretKeySpec> keys;
    private final Duration tolerance;

    /**
     * What the web server sends back, as {@code application/json}.
     *
     * @param status the status of HTTP
     * @param body the JSON
     */
    public record Response(int status, String body) {}

    private HandlerKit(Builder settings) {
        handler = settings.handler;
        options = settings.options;
        store = settings.store;
        keys = List.copyOf(settings.keys);
        tolerance = settings.tolerance;
    }

    /** Begins a kit for this handler. */
    public static Builder builder(Handler handler) {
        return new Builder(handler);
    }

    /**
     * Answers a POST of the engine.
     *
     * @param header gives the value of a header by its name, or null
     * @throws IOException if the body can't be read
     */
    public Response handle(UnaryOperator<String> header, InputStream body) throws IOException {
        byte[] bytes = body.readNBytes(BODY_BYTES_MAX + 1);
        if (bytes.length > BODY_BYTES_MAX) {
            return refusal(413, "the call has more than " + BODY_BYTES_MAX + " bytes");
        }
        if (!keys.isEmpty() && !isSigned(header, bytes)) {
            return refusal(401, "the signature is missing, wrong or too old; check the secret and the clock");
        }
        Event event;
        try {
            Variables whole = Binder.read(new String(bytes, StandardCharsets.UTF_8), Variables.class);
            // In binary mode the attributes are headers, and the body is the data.
            String binaryType = header.apply("ce-type");
            Object type = binaryType == null ? whole.get("type") : binaryType;
            Variables data = binaryType == null ? Variables.of(whole.get("data")) : whole;
            if ("quorate.test".equals(type)) {
                return new Response(200, "{}");
            }
            if ("quorate.options.list".equals(type)) {
                return list(Lookup.of(data));
            }
            event = Event.of(data);
        } catch (IllegalArgumentException error) {
            return refusal(400, error.getMessage());
        }
        try {
            return new Response(200, Json.write(answer(event).members()));
        } catch (RuntimeException error) {
            Threads.LOG.log(System.Logger.Level.WARNING, "the handler failed at " + event, error);
            // The engine shows this text to people, so the exception's own stays in the log.
            return refusal(500, "the handler failed; see its log");
        }
    }

    private Response list(Lookup lookup) {
        if (options == null) {
            return refusal(501, "the handler lists no options; give its builder options(...)");
        }
        try {
            List<Map<String, String>> all = options.list(lookup).entrySet().stream()
                    .map(it -> Map.of("value", it.getKey(), "label", it.getValue())).toList();
            return new Response(200, Json.write(Map.of("options", all)));
        } catch (Exception error) {
            Threads.LOG.log(System.Logger.Level.WARNING, "the handler failed to list " + lookup.field(), error);
            return refusal(500, "the handler failed; see its log");
        }
    }

    /** Answers an event that came another way, such as a job. It throws what the handler or the store throws. */
    public Answer answer(Event event) {
        try {
            try {
                return once(event, this::book);
            } catch (Unbooked declined) {
                // The process goes on with the error, so a repeat must not book after all.
                return once(event, repeat -> declined.answer);
            }
        } catch (Unkept refusal) {
            return refusal.answer;
        }
    }

    private Answer once(Event event, Function<Event, Answer> make) {
        String kept = store.update(event.key(), known -> act(event, known, make));
        return Answer.of(answers(kept).get(event.data().text("phase")));
    }

    /** Returns the answers of this key, by phase. */
    private String act(Event event, String known, Function<Event, Answer> make) {
        Map<String, Object> answers = new TreeMap<>(answers(known));
        if (answers.containsKey("cancel") && event.phase() == Event.Phase.TRY) {
            throw new Unkept(Answer.block("This try was cancelled."));
        }
        if (answers.containsKey("cancel") && event.phase() == Event.Phase.CALL) {
            throw new Unkept(Answer.error("CANCELLED", "This call was cancelled."));
        }
        String phase = event.data().text("phase");
        // A try that comes behind its confirm must not reserve any more.
        if (answers.containsKey("confirm") && event.phase() == Event.Phase.TRY) {
            answers.putIfAbsent(phase, Map.of());
        }
        if (!answers.containsKey(phase)) {
            boolean wasTried = answers.containsKey("try")
                    || answers.get("call") instanceof Map<?, ?> call && !call.containsKey("error");
            answers.put(phase, make.apply(event.tried(wasTried)).members());
        }
        return Json.write(answers);
    }

    private Answer book(Event event) {
        Answer answer = ask(event);
        answer.checkFits(event);
        if (event.phase() == Event.Phase.TRY && answer.isBlock()) {
            throw new Unkept(answer);
        }
        if (event.phase() == Event.Phase.CALL && answer.members().containsKey("error")) {
            throw new Unbooked(answer);
        }
        return answer;
    }

    private Answer ask(Event event) {
        try {
            return Objects.requireNonNullElseGet(handler.handle(event), Answer::allow);
        } catch (BusinessError error) {
            if (event.phase() != Event.Phase.CALL) {
                throw error;
            }
            Map<String, Object> members = new TreeMap<>(Answer.error(error.code(), error.getMessage()).members());
            members.put("variables", error.variables());
            return Answer.of(members);
        } catch (RuntimeException error) {
            throw error;
        } catch (Exception error) {
            throw new IllegalStateException("the handler failed at " + event, error);
        }
    }

    private static Variables answers(String kept) {
        return kept == null ? Variables.of(null) : Binder.read(kept, Variables.class);
    }

    private boolean isSigned(UnaryOperator<String> header, byte[] body) {
        String id = header.apply("webhook-id");
        String time = header.apply("webhook-timestamp");
        String signatures = header.apply("webhook-signature");
        if (id == null || time == null || signatures == null || !time.matches("\\d{1,12}")
                || Math.abs(Instant.now().getEpochSecond() - Long.parseLong(time)) > tolerance.toSeconds()) {
            return false;
        }
        boolean isSigned = false;
        for (SecretKeySpec key : keys) {
            byte[] wanted = signature(key, id + "." + time + ".", body).getBytes(StandardCharsets.UTF_8);
            for (String it : signatures.split(" ")) {
                isSigned |= MessageDigest.isEqual(wanted, it.getBytes(StandardCharsets.UTF_8));
            }
        }
        return isSigned;
    }

    private static String signature(SecretKeySpec key, String head, byte[] body) {
        try {
            Mac mac = Mac.getInstance(key.getAlgorithm());
            mac.init(key);
            mac.update(head.getBytes(StandardCharsets.UTF_8));
            return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
        } catch (GeneralSecurityException error) {
            throw new IllegalStateException("every Java has HmacSHA256", error);
        }
    }

    private static Response refusal(int status, String message) {
        return new Response(status, Json.write(Map.of("message", message)));
    }

    /** Carries an answer out of the store's transaction, which it rolls back. */
    private static class Unkept extends RuntimeException {
        private static final long serialVersionUID = 1;

        final transient Answer answer;

        Unkept(Answer answer) {
            super(null, null, false, false);
            this.answer = answer;
        }
    }

    /** The same for a business error, whose answer is then stored alone. */
    private static final class Unbooked extends Unkept {
        private static final long serialVersionUID = 1;

        Unbooked(Answer answer) {
            super(answer);
        }
    }

    /** The settings of a kit. */
    public static final class Builder {
        private final Handler handler;
        private final List<SecretKeySpec> keys = new ArrayList<>();
        private HandlerStore store = HandlerStore.inMemory();
        private Duration tolerance = Duration.ofMinutes(5);
        private Lookup.Options options;
        private boolean isUnsigned;

        private Builder(Handler handler) {
            this.handler = Objects.requireNonNull(handler);
        }

        /** The secret of the endpoint. While you change it, give the old and the new one. */
        public Builder secret(String secret) {
            if (secret == null || secret.isBlank()) {
                throw new IllegalArgumentException("the secret is empty; give that of the endpoint");
            }
            String text = secret.replaceAll("[\r\n]+$", "");
            boolean isBase64 = text.matches("whsec_[A-Za-z0-9+/]{2,}={0,2}");
            byte[] key = isBase64 ? Base64.getDecoder().decode(text.substring("whsec_".length()))
                    : text.getBytes(StandardCharsets.UTF_8);
            keys.add(new SecretKeySpec(key, "HmacSHA256"));
            return this;
        }

        /** Takes calls without a signature, from anybody who can reach the handler. */
        public Builder unsigned() {
            isUnsigned = true;
            return this;
        }

        /** Lists the options of fields of the type {@code lookup}. Nothing of them is stored. */
        public Builder options(Lookup.Options value) {
            options = Objects.requireNonNull(value);
            return this;
        }

        /** Where the answers are kept; in memory by default. */
        public Builder store(HandlerStore value) {
            store = Objects.requireNonNull(value);
            return this;
        }

        /** How far the time of a signature may be from this machine's; 5 minutes by default. */
        public Builder tolerance(Duration value) {
            tolerance = Threads.positive(value, "tolerance");
            return this;
        }

        /** Creates the kit. */
        public HandlerKit build() {
            if (keys.isEmpty() != isUnsigned) {
                throw new IllegalArgumentException("call either secret(...) or unsigned()");
            }
            return new HandlerKit(this);
        }

        /** Creates the kit, and serves it on this port of 127.0.0.1; 0 takes a free one. */
        public HandlerServer serve(int port) {
            return HandlerServer.start(build(), new InetSocketAddress("127.0.0.1", port));
        }
    }
}
