package dev.quorate.client;

import java.util.List;
import java.util.Map;

/**
 * What an application believes about an instance.
 *
 * @param instanceKey the key of the instance
 * @param version the last version that it has seen, or 0
 * @param nodes where it believes the instance to be
 * @param outcome the code with which it believes the instance to have ended, or null
 * @param variables its own values, with which the engine's routes are checked
 */
public record Known(String instanceKey, long version, List<String> nodes, String outcome, Map<String, ?> variables) {
    /** Knows only a version and the nodes. */
    public static Known at(String instanceKey, long version, String... nodes) {
        return new Known(instanceKey, version, List.of(nodes), null, Map.of());
    }
}
