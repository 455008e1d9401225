package dev.quorate.client;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** Reads server-sent events, whose data is one line each. */
final class ServerEvents {
    private final BufferedReader lines;

    ServerEvents(InputStream body) {
        lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
    }

    /** The fields of the next whole event that has {@code data}. Null at the end. */
    Map<String, String> next() throws IOException {
        Map<String, String> fields = new HashMap<>();
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] parts = line.split(": ?", 2);
            if (parts.length == 2) {
                fields.put(parts[0], parts[1]);
            } else if (line.isEmpty()) {
                if (fields.containsKey("data")) {
                    return fields;
                }
                fields.clear();
            }
        }
        return null;
    }
}
