package dev.quorate.client;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;

/**
 * The nodes that a client knows, and the loop that repeats calls. It repeats only while the outcome is unknown: a
 * node was not reached, was busy, had no leader or did not answer in time.
 */
final class Transport {
    static final int REPLY_BYTES_MAX = 64 * 1024 * 1024;
    private static final long BACKOFF_MS_MIN = 20;
    private static final long BACKOFF_MS_MAX = 500;

    private final HttpClient http;
    private final List<String> addresses;
    private final Credentials credentials;
    private final Duration attemptTimeout;
    /** The node that answered last. */
    private volatile int preferred;

    /** Reads the body of a success, until a time of {@link System#nanoTime}. */
    interface Reader<T> {
        T read(Body body, long deadline) throws IOException;
    }

    /** What a reader throws for a refusal within an answer that has begun well. */
    static final class LateProblem extends IOException {
        private static final long serialVersionUID = 1;

        private final transient Api.Problem problem;

        LateProblem(Api.Problem problem) {
            super(problem.code() + ": " + problem.detail());
            this.problem = problem;
        }
    }

    Transport(HttpClient http, List<String> addresses, Credentials credentials, Duration attemptTimeout) {
        this.http = http;
        this.addresses = addresses;
        this.credentials = credentials;
        this.attemptTimeout = attemptTimeout;
    }

    <T> T call(Message message, Duration timeout, Class<T> reply) {
        String text = exchange(message, timeout, Body::text);
        try {
            return Binder.read(text, reply);
        } catch (IllegalArgumentException error) {
            String why = "the answer can't be read; is this the address of Quorate? " + error.getMessage();
            throw new OutcomeUnknownException("INTERNAL", why, message.requestId(), error);
        }
    }

    <T> T exchange(Message message, Duration timeout, Reader<T> reader) {
        try {
            return new Exchange<>(message, timeout, reader).run();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new OutcomeUnknownException(
                    "UNAVAILABLE", "the thread was interrupted", message.requestId(), interrupted);
        }
    }

    /** One call with all its attempts. */
    private final class Exchange<T> {
        private final Message message;
        private final Duration timeout;
        private final Reader<T> reader;
        private final long deadline;
        private boolean mayHaveActed;
        private boolean hasRenewed;
        private String lastCode = "UNAVAILABLE";
        private String lastAnswer = "none";
        private Exception lastCause;
        private long retryAfterMs;

        Exchange(Message message, Duration timeout, Reader<T> reader) {
            this.message = message;
            this.timeout = timeout;
            this.reader = reader;
            deadline = System.nanoTime() + timeout.plus(message.serverWait()).toNanos();
        }

        T run() throws InterruptedException {
            long backoffMs = BACKOFF_MS_MIN;
            for (int at = preferred;; at = (at + 1) % addresses.size()) {
                retryAfterMs = 0;
                T result = attempt(at);
                if (result != null) {
                    return result;
                }
                // The next call should not begin with a node that hangs.
                preferred = (at + 1) % addresses.size();
                // The pause is random, so that the clients of a lost node don't all return at once.
                long pauseMs = retryAfterMs + ThreadLocalRandom.current().nextLong(backoffMs / 2, backoffMs + 1);
                if (TimeUnit.MILLISECONDS.toNanos(pauseMs) >= deadline - System.nanoTime()) {
                    throw unknown("gave up within " + timeout.toMillis() + " ms; last answer: " + lastAnswer);
                }
                Thread.sleep(pauseMs);
                backoffMs = Math.min(2 * backoffMs, BACKOFF_MS_MAX);
            }
        }

        /** Null if the call must be repeated. */
        private T attempt(int at) throws InterruptedException {
            String authorization = authorization();
            // If a node hangs, there must be time left for another one.
            long slowNanos = message.route().is(Route.Trait.SLOW) ? timeout.toNanos() / 2 : 0;
            long nanos = Math.max(attemptTimeout.toNanos(), slowNanos) + message.serverWait().toNanos();
            nanos = Math.max(1, Math.min(nanos, deadline - System.nanoTime()));
            long end = System.nanoTime() + nanos;
            try {
                HttpResponse<Body> response = http.send(request(at, authorization, nanos), info -> new Body());
                if (response.statusCode() / 100 == 2) {
                    T result = reader.read(response.body(), end);
                    preferred = at;
                    return result;
                }
                refused(at, problem(response, response.body().text(end)), authorization);
            } catch (LateProblem late) {
                refused(at, late.problem, authorization);
            } catch (IOException error) {
                boolean isUnsent = error instanceof ConnectException || error instanceof HttpConnectTimeoutException
                        || error instanceof SSLHandshakeException;
                mayHaveActed |= !isUnsent;
                String hint = error instanceof SSLHandshakeException
                        ? "; check the host name, and name the authority of the nodes" : "";
                // The deadline cuts the last attempt short, so an earlier answer tells more.
                if (lastCause == null || !(error instanceof HttpTimeoutException)) {
                    note("UNAVAILABLE", addresses.get(at) + ": " + error + hint, error);
                }
            }
            return null;
        }

        private String authorization() throws InterruptedException {
            try {
                return credentials.header(message, Transport.this, deadline);
            } catch (RuntimeException error) {
                if (!mayHaveActed && !(error instanceof OutcomeUnknownException)) {
                    throw error;
                }
                note("UNAVAILABLE", error.getMessage(), error);
                throw unknown("can't sign in: " + lastAnswer);
            }
        }

        private HttpRequest request(int at, String authorization, long nanos) {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(addresses.get(at) + message.target()))
                    .timeout(Duration.ofNanos(nanos));
            if (authorization != null) {
                request.header("Authorization", authorization);
            }
            if (message.route().is(Route.Trait.EXPORT)) {
                request.header("Accept", "text/event-stream");
            }
            if (message.body() == null) {
                return request.method(message.route().method(), HttpRequest.BodyPublishers.noBody()).build();
            }
            return request.header("Content-Type", message.mediaType())
                    .method(message.route().method(), HttpRequest.BodyPublishers.ofByteArray(message.body())).build();
        }

        /** Returns if the call must be repeated. */
        private void refused(int at, Api.Problem problem, String authorization) {
            RefusedException refusal = RefusedException.of(problem, message.requestId());
            long status = problem.status();
            note(problem.code(), problem.detail(), refusal);
            if (status == 429 || status == 503) {
                mayHaveActed |= status == 503;
                retryAfterMs = problem.retryAfter() == null ? 0 : Math.max(0, problem.retryAfter().toMillis());
                return;
            }
            preferred = at;
            if (status == 401 && credentials.forget(authorization) && !hasRenewed) {
                hasRenewed = true;
                return;
            }
            // The door refuses before it looks at a request id. Without an id, a repeat may meet its own effect.
            boolean tellsNothing = status == 401 || problem.type() == null
                    || message.requestId() == null && (status == 403 || status == 404 || status == 409);
            if (mayHaveActed && tellsNothing && !message.route().is(Route.Trait.READ_ONLY)) {
                throw unknown("an attempt had no answer, and its repeat was refused: " + lastAnswer);
            }
            throw refusal;
        }

        private void note(String code, String answer, Exception cause) {
            lastCode = code;
            lastAnswer = answer;
            lastCause = cause;
        }

        private OutcomeUnknownException unknown(String why) {
            return new OutcomeUnknownException(mayHaveActed ? "UNAVAILABLE" : lastCode, why, message.requestId(),
                    lastCause instanceof RefusedException ? null : lastCause);
        }
    }

    /** The server's problem, or one without a type for the answer of a proxy. */
    private static Api.Problem problem(HttpResponse<?> response, String text) {
        try {
            Api.Problem problem = Binder.read(text, Api.Problem.class);
            boolean isOurs = String.valueOf(problem.type()).startsWith("urn:quorate:") && problem.code() != null;
            return isOurs ? problem : foreign(response);
        } catch (IllegalArgumentException unreadable) {
            return foreign(response);
        }
    }

    private static Api.Problem foreign(HttpResponse<?> response) {
        int status = response.statusCode() >= 500 || response.statusCode() == 408 ? 503 : response.statusCode();
        String code = switch (status) {
            case 401 -> "UNAUTHENTICATED";
            case 403 -> "NOT_AUTHORIZED";
            case 404 -> "ROUTE_NOT_FOUND";
            case 413 -> "TOO_LARGE";
            case 429 -> "OVERLOADED";
            case 503 -> "UNAVAILABLE";
            default -> "INVALID_ARGUMENT";
        };
        long seconds = response.headers().firstValue("Retry-After").filter(it -> it.matches("\\d{1,6}"))
                .map(Long::parseLong).orElse(0L);
        String detail = "status " + response.statusCode() + " from " + response.uri().getAuthority()
                + " is no answer of Quorate; check the address and the proxy";
        return Json.convert(Map.of("code", code, "status", status, "detail", detail, "retry_after_ms", seconds * 1000),
                Api.Problem.class);
    }
}
