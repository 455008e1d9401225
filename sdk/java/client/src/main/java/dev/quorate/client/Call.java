package dev.quorate.client;

import java.util.UUID;

/**
 * A request with one reply.
 *
 * @param <S> the class of the request itself
 * @param <R> the reply
 */
public abstract class Call<S extends Call<S, R>, R> extends Request<S> {
    private final Class<R> reply;
    /** The id of a command whose outcome is still unknown. */
    private String openId;

    Call(Caller caller, Route route, Class<R> reply) {
        super(caller, route);
        this.reply = reply;
    }

    /**
     * Sends the request, to one node after the other until there is an answer. A command without a request id gets a
     * new one, and keeps it until its outcome is known.
     *
     * @throws RefusedException if the server said no
     * @throws OutcomeUnknownException if no node answered in time
     */
    public R send() {
        if (openId == null && route.is(Route.Trait.COMMAND)) {
            openId = UUID.randomUUID().toString();
        }
        // A refusal keeps the id too: the server does not remember it, and an earlier attempt may have acted.
        R result = fetch(message(openId, null));
        openId = null;
        return result;
    }

    R fetch(Message message) {
        return caller.transport().call(message, caller.callTimeout(), reply);
    }
}
