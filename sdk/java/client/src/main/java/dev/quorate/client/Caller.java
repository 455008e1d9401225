package dev.quorate.client;

import java.time.Duration;

/**
 * Who sends requests, and how patiently.
 *
 * @param person the person to name where a request names nobody, or null
 */
record Caller(Transport transport, Duration callTimeout, Api.Operator person) {}
