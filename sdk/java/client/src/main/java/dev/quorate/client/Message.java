package dev.quorate.client;

import java.time.Duration;

/**
 * A request as it is sent. Every attempt sends the same bytes, so the request id in them stays the same.
 *
 * @param target the path and the query, encoded
 * @param serverWait how long the server may wait on purpose before it answers
 */
record Message(Route route, String target, String mediaType, byte[] body, String requestId, Duration serverWait) {}
