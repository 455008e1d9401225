package dev.quorate.client;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Gives the header {@code Authorization}: from a token, or from a session that a password opens. */
final class Credentials {
    private static final Route SIGN_IN = Route.of("POST", "/v1/sessions", Route.Trait.READ_ONLY, Route.Trait.SLOW);

    private final Supplier<String> tokens;
    private final String basic;
    private final ReentrantLock signingIn = new ReentrantLock();
    private final AtomicReference<String> session = new AtomicReference<>();

    /** Without a supplier and without a user, nothing is shown. */
    Credentials(Supplier<String> tokens, String user, String password) {
        this.tokens = tokens;
        byte[] pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        basic = user == null ? null : "Basic " + Base64.getEncoder().encodeToString(pair);
    }

    /** Null if there is nothing to show. Calls take turns, so each has only the time until its own deadline. */
    String header(Message message, Transport transport, long deadline) throws InterruptedException {
        if (basic == null) {
            return tokens == null ? null : bearer(tokens.get());
        }
        if (message.route().path().equals(SIGN_IN.path())) {
            return basic;
        }
        if (!signingIn.tryLock(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
            throw new OutcomeUnknownException("UNAVAILABLE", "the sign-in takes too long", null, null);
        }
        try {
            String header = session.get();
            if (header == null) {
                byte[] body = "{}".getBytes(StandardCharsets.UTF_8);
                Message signIn = new Message(SIGN_IN, SIGN_IN.path(), "application/json", body, null, Duration.ZERO);
                Duration left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
                header = bearer(transport.call(signIn, left, Api.NewToken.class).secret());
                session.set(header);
            }
            return header;
        } finally {
            signingIn.unlock();
        }
    }

    /** Forgets a header that the server no longer takes. True if the next one may be another. */
    boolean forget(String header) {
        session.updateAndGet(it -> Objects.equals(it, header) ? null : it);
        return header != null && !header.equals(basic);
    }

    private static String bearer(String token) {
        // The JDK would quote a bad token in its exception.
        if (token == null || !token.strip().matches("[!-~]+")) {
            throw new IllegalArgumentException("the token must be one word of ASCII");
        }
        return "Bearer " + token.strip();
    }
}
