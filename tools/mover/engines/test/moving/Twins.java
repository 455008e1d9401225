package moving;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import moving.Command.Verb;
import moving.Standing.Item;

/** Finishes instances in the old engine and in Quorate with the same commands, and compares them after each. */
final class Twins {
    private static final int DAYS_MAX = 200;
    private static final int RESTS_MAX = 5;

    /** The first difference of each instance that had one. It is not driven further. */
    final Map<Request, String> differences = new LinkedHashMap<>();
    /** The commands after which both were the same. */
    final Map<Request, List<Command>> agreed = new LinkedHashMap<>();
    private final Quorate quorate;
    private final Map<Request, String> running = new LinkedHashMap<>();
    private final Map<Request, Standing> seen = new LinkedHashMap<>();

    Twins(Quorate quorate) {
        this.quorate = quorate;
    }

    /** Takes a pair, and compares it. */
    void add(Request request, String key, Duration slack) {
        running.put(request, key);
        agreed.put(request, new ArrayList<>());
        compare(request, "at first", slack);
    }

    /** Each day has some commands for each instance, and a broadcast of the signals that are waited for. */
    void finish() {
        for (int day = 0; !running.isEmpty(); day++) {
            Tests.check(day < DAYS_MAX, "these never end: " + running.values());
            for (Request request : List.copyOf(running.keySet())) {
                for (int left = 1 + request.random.nextInt(8); left > 0 && running.containsKey(request); left--) {
                    act(request);
                }
            }
            if (day % 2 == 1) {
                broadcast();
            }
            Instant from = quorate.now();
            quorate.advance(Duration.ofDays(1));
            for (Request request : List.copyOf(running.keySet())) {
                request.catchUp(from, quorate.now());
                compare(request, "after a day", Standing.SLACK);
            }
        }
    }

    private void act(Request request) {
        Command command = request.choose(false);
        if (command == null) {
            return;
        }
        Item twin = command.item() == null ? null : seen.get(request).twin(command.item(), request.standing());
        Instant now = quorate.now();
        request.perform(command, now);
        request.catchUp(now, now);
        try {
            quorate.perform(running.get(request), command, twin);
        } catch (Quorate.Refused refusal) {
            differences.put(request, command + ": " + refusal.getMessage());
            running.remove(request);
            return;
        }
        if (compare(request, "after " + command, Standing.SLACK)) {
            agreed.get(request).add(command);
        }
    }

    /** The old engine also has instances that were refused, so there the signal goes to each of the others. */
    private void broadcast() {
        Set<String> names = new TreeSet<>();
        running.keySet().forEach(request -> request.standing().of("signal").forEach(it -> names.add(it.fact("name"))));
        for (String name : names) {
            Instant now = quorate.now();
            quorate.post("signals/broadcast", Map.of("name", name));
            for (Request request : List.copyOf(running.keySet())) {
                for (Item item : request.standing().of("signal")) {
                    if (item.fact("name").equals(name)) {
                        request.perform(new Command(Verb.SEND, item), now);
                        request.catchUp(now, now);
                        compare(request, "after the signal " + name, Standing.SLACK);
                    }
                }
            }
        }
    }

    private boolean compare(Request request, String when, Duration slack) {
        String key = running.get(request);
        Standing standing = quorate.look(key);
        // A call, its answer or a signal may be on its way, and may lead to a job for code, and that to more.
        for (int left = RESTS_MAX; left > 0 && !request.standing().differences(standing, slack).isEmpty(); left--) {
            quorate.advance(Duration.ZERO);
            standing = quorate.look(key);
        }
        seen.put(request, standing);
        List<String> found = request.standing().differences(standing, slack);
        if (!found.isEmpty()) {
            differences.put(request, when + ":\n      " + String.join("\n      ", found));
        }
        if (!found.isEmpty() || standing.end() != null) {
            running.remove(request);
        }
        return found.isEmpty();
    }
}
