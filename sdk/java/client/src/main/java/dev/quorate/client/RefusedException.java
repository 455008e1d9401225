package dev.quorate.client;

import java.util.stream.Collectors;

/** The server said no, and the request changed nothing. */
public sealed class RefusedException extends QuorateException {
    private static final long serialVersionUID = 1;

    private final transient Api.Problem problem;

    private RefusedException(Api.Problem problem, String requestId) {
        super(problem.code(), explain(problem), requestId, null);
        this.problem = problem;
    }

    static RefusedException of(Api.Problem problem, String requestId) {
        return switch (problem.code()) {
            case "NODE_MISMATCH" -> new NodeMismatch(problem, requestId);
            case "WEAK_BLOCKED" -> new WeakBlock(problem, requestId);
            case "STRONG_BLOCKED" -> new StrongBlock(problem, requestId);
            default -> switch (problem.status()) {
                case 400, 413, 415, 422 -> new Invalid(problem, requestId);
                case 401, 403 -> new NotAuthorized(problem, requestId);
                case 404 -> new NotFound(problem, requestId);
                case 409 -> new Conflict(problem, requestId);
                default -> new RefusedException(problem, requestId);
            };
        };
    }

    private static String explain(Api.Problem problem) {
        return problem.detail() + problem.findings().stream()
                .map(it -> "\n  %s:%d:%d: %s; %s"
                        .formatted(it.resource(), it.line(), it.column(), it.message(), it.hint()))
                .collect(Collectors.joining());
    }

    /** All that the server said, such as the fields that are missing. */
    public Api.Problem problem() {
        return problem;
    }

    /** Where the instance stands. Null if the refusal is about no instance. */
    public Api.Standing standing() {
        return problem.standing();
    }

    /** The token that accepts a weak block, or null. */
    public String ackToken() {
        return problem.ackToken();
    }

    /** The request is malformed or incomplete. */
    public static final class Invalid extends RefusedException {
        private static final long serialVersionUID = 1;

        private Invalid(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }

    /** The credentials are wrong, or the person may not do this. */
    public static final class NotAuthorized extends RefusedException {
        private static final long serialVersionUID = 1;

        private NotAuthorized(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }

    /** There is no such instance, definition, task or job. */
    public static final class NotFound extends RefusedException {
        private static final long serialVersionUID = 1;

        private NotFound(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }

    /** The state of the instance does not allow this. */
    public static sealed class Conflict extends RefusedException {
        private static final long serialVersionUID = 1;

        private Conflict(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }

    /** The instance is not at the node that the request names. {@link Quorate#repair} says what to take over. */
    public static final class NodeMismatch extends Conflict {
        private static final long serialVersionUID = 1;

        private NodeMismatch(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }

    /** A handler warns. If the person accepts that, send the request again with {@link #ackToken()}. */
    public static final class WeakBlock extends Conflict {
        private static final long serialVersionUID = 1;

        private WeakBlock(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }

    /** A handler forbids the operation. */
    public static final class StrongBlock extends Conflict {
        private static final long serialVersionUID = 1;

        private StrongBlock(Api.Problem problem, String requestId) {
            super(problem, requestId);
        }
    }
}
