package dev.quorate.client;

import java.util.List;

/**
 * What an application takes over from the engine.
 *
 * @param agrees true if it already had these nodes and this outcome
 * @param standing the state of the instance
 * @param divergences the routes that would differ with the application's variables; the engine keeps its own
 */
public record Adoption(boolean agrees, Api.Standing standing, List<Api.Divergence> divergences) {
    /** The nodes at which the instance waits, each once. A timer or message that only watches a node is left out. */
    public static List<String> nodesOf(Api.Standing standing) {
        return standing.currentNodes().stream().filter(it -> !watches(it.waitsFor()))
                .map(Api.CurrentNode::node).distinct().toList();
    }

    private static boolean watches(Api.WaitsFor wait) {
        return wait instanceof Api.TimerWait timer && timer.hostKey() != null
                || wait instanceof Api.MessageWait message && message.hostKey() != null
                || wait instanceof Api.SignalWait signal && signal.hostKey() != null
                || wait instanceof Api.ConditionWait condition && condition.hostKey() != null;
    }

    /** Where the instance is. Empty if it has ended. */
    public List<String> nodes() {
        return nodesOf(standing);
    }

    /** The version to remember. */
    public long version() {
        return standing.version();
    }

    /** How the instance ended. Null while it runs. */
    public Api.Outcome outcome() {
        return standing.outcome();
    }

    /** The decisions that were made, undone or restored after the known version, oldest first. */
    public List<Api.LastTransition> decisions() {
        return standing.decisions();
    }

    /** True if there were more decisions than these. The trace has all of them. */
    public boolean hasGap() {
        return standing.decisionsTruncated();
    }
}
