package dev.quorate.client;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;

/**
 * A request that is being built. Its setters change it and return it, so only one thread may use it. Null unsets a
 * field.
 *
 * @param <S> the class of the request itself
 */
public abstract class Request<S extends Request<S>> {
    enum Place { PATH, QUERY, BODY }

    final Caller caller;
    final Route route;
    private final Map<String, Object> path = new LinkedHashMap<>();
    private final Map<String, Object> query = new LinkedHashMap<>();
    private final Map<String, Object> body = new LinkedHashMap<>();
    private byte[] content;
    private String mediaType = "application/json";

    Request(Caller caller, Route route) {
        this.caller = caller;
        this.route = route;
    }

    S set(Place place, String name, Object value) {
        Map<String, Object> fields = place == Place.PATH ? path : place == Place.QUERY ? query : body;
        if (place == Place.PATH && (value == null || value.toString().matches("\\.{0,2}"))) {
            throw new IllegalArgumentException(name + " can't be null, empty, . or ..");
        }
        if (value == null) {
            fields.remove(name);
        } else {
            fields.put(name, value instanceof Duration duration ? duration.toMillis() : Flattener.flatten(value));
        }
        return self();
    }

    S upload(byte[] bytes, String type) {
        content = bytes.clone();
        mediaType = Objects.requireNonNull(type, "mediaType");
        return self();
    }

    @SuppressWarnings("unchecked") // Only the generated requests extend this class, each with its own name.
    private S self() {
        return (S) this;
    }

    /** What to send. {@code id} counts unless the caller has set one, and {@code cursor} unless it is null. */
    Message message(String id, String cursor) {
        Map<String, Object> inQuery = new LinkedHashMap<>(query);
        Map<String, Object> inBody = new LinkedHashMap<>(body);
        boolean isJson = route.is(Route.Trait.JSON_BODY) && content == null;
        if (content != null) {
            inQuery.putAll(body);
        } else {
            namePerson(isJson ? inBody : inQuery);
        }
        if (cursor != null) {
            (isJson ? inBody : inQuery).put("cursor", cursor);
        }
        if (route.is(Route.Trait.COMMAND)) {
            inBody.putIfAbsent("request_id", id);
        }
        long waitMs = inQuery.getOrDefault("wait_ms", inBody.get("wait_ms")) instanceof Long it ? Math.max(0, it) : 0;
        byte[] bytes = isJson ? Json.write(inBody).getBytes(StandardCharsets.UTF_8) : content;
        return new Message(route, target(inQuery), mediaType, bytes, (String) inBody.get("request_id"),
                Duration.ofMillis(waitMs));
    }

    private void namePerson(Map<String, Object> fields) {
        Api.Operator person = caller.person();
        String name = route.is(Route.Trait.BY_USER) ? "user" : route.is(Route.Trait.BY_INITIATOR) ? "initiator" : null;
        if (person != null && route.is(Route.Trait.BY_OPERATOR)) {
            fields.putIfAbsent("operator", person);
        } else if (person != null && name != null && fields.putIfAbsent(name, person.user()) == null
                && route.is(Route.Trait.WITH_GROUPS)) {
            fields.putIfAbsent("groups", person.groups());
        }
    }

    private String target(Map<String, Object> inQuery) {
        String filled = route.path();
        for (Map.Entry<String, Object> it : path.entrySet()) {
            filled = filled.replace("{" + it.getKey() + "}", encode(it.getValue()));
        }
        StringJoiner pairs = new StringJoiner("&", "?", "").setEmptyValue("");
        inQuery.forEach((name, value) -> {
            List<?> values = value instanceof List<?> list ? list : List.of(value);
            values.forEach(it -> pairs.add(name + "=" + encode(it)));
        });
        return filled + pairs;
    }

    private static String encode(Object value) {
        return URLEncoder.encode(value.toString(), StandardCharsets.UTF_8).replace("+", "%20");
    }
}
