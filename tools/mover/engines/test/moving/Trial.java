package moving;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import moving.Command.Verb;

/** Drives random instances half way in an old engine, moves them, and finishes both copies. */
final class Trial {
    /** A trial of some size has moved an instance in each of these situations, and finished it alike. */
    private static final Set<String> SITUATIONS = Set.of("one of three signers done", "delegation", "token at a join",
            "timer", "called process", "incident", "message", "jump", "second round", "way back");
    private static final int INSTANCES_PER_MODEL = 3;

    private final List<Model> models = new ArrayList<>();
    private final List<Request> requests = new ArrayList<>();
    /** How many were imported, refused, or in some situation. */
    private final Map<String, Integer> counts = new TreeMap<>();
    /** The newest version of each process, and its id in the old engine. */
    private final Map<String, Map.Entry<Model, String>> newest = new TreeMap<>();
    private final List<String> faults = new ArrayList<>();
    private final OldEngine engine;
    private final Random random;

    Trial(OldEngine engine, long seed) {
        this.engine = engine;
        random = new Random(seed);
    }

    /**
     * Every third model is a new version of the one before. A trial that shall have all situations gets more instances
     * while it lacks one. Gives their number.
     */
    int driveHalfWay(int count, boolean hasAll) {
        Instant export = Instant.ofEpochMilli(System.currentTimeMillis());
        Drawing drawing = new Drawing(random, engine.dialect);
        Set<String> wanted = new TreeSet<>(SITUATIONS);
        while (requests.size() < count || hasAll && !wanted.isEmpty() && requests.size() < 5 * count) {
            Model model = drawing.draw("process" + (models.size() - (models.size() % 3 == 2 ? 1 : 0)));
            engine.setClock(export.minus(Duration.ofDays(30)).plusSeconds(models.size()));
            models.add(model);
            String definition = engine.deploy(model);
            newest.put(model.key(), Map.entry(model, definition));
            for (int at = 0; at < INSTANCES_PER_MODEL; at++) {
                Request request = new Request(engine, model, "request-" + requests.size(), random.nextLong());
                requests.add(request);
                request.driveHalfWay(definition, export, wanted);
            }
        }
        return requests.size();
    }

    /** Gives the number of instances that were imported. */
    int moveAndFinish(Quorate quorate, Path folder) throws Exception {
        Map<String, Integer> before = engine.database.contents();
        Move move = new Move(folder, quorate);
        Map<String, JsonNode> report = move.export(engine.database, models);
        Tests.check(before.size() > 20 && before.equals(engine.database.contents()), "the old database has changed");
        Map<String, JsonNode> answers = move.takeIn();

        Twins twins = new Twins(quorate);
        Map<Request, Set<String>> situations = new LinkedHashMap<>();
        for (Request request : requests) {
            JsonNode answer = answers.containsKey(request.id()) ? answers.get(request.id()) : report.get(request.id());
            if (answer == null || !answer.hasNonNull("instance_key") && !answer.hasNonNull("code")) {
                fault(request, "it is left out without a code");
            } else if (answer.hasNonNull("instance_key")) {
                situations.put(request, request.situations());
                arrive(request, answer, quorate, twins);
            } else {
                count("refused with " + answer.path("code").asText());
                System.out.println("  " + request.businessKey + " is refused: " + answer + "\n    " + request.done);
            }
        }
        startAnew(quorate, twins, 1 + requests.size() / 20);
        twins.finish();
        twins.differences.forEach(this::fault);
        situations.keySet().removeAll(twins.differences.keySet());
        situations.forEach((request, found) -> {
            found.forEach(this::count);
            afterwards(request, answers.get(request.id()), quorate, twins.agreed.get(request));
        });
        return counts.getOrDefault("imported", 0);
    }

    private void arrive(Request request, JsonNode answer, Quorate quorate, Twins twins) {
        count("imported");
        answer.path("notices").valueStream().map(it -> it.path("code").asText()).distinct()
                .forEach(it -> count("notice " + it));
        String key = answer.path("instance_key").asText();
        JsonNode instance = quorate.get("instances/" + key);
        JsonNode standing = instance.path("standing");
        if (!standing.path("business_key").asText().equals(request.businessKey)
                || !standing.path("initiator").asText().equals(request.initiator)
                || !instance.path("imported").path("id").asText().equals(request.id())) {
            fault(request, "it has become " + instance);
        }
        List<JsonNode> trace = quorate.trace(key);
        Past.faults(request, trace).forEach(it -> fault(request, it));
        Past.decisions(trace, true).forEach(it -> count("past " + it.path("decision").asText("without verdict")));
        // Due times are the very same, unless the old engine's executor has yet to start a timer.
        boolean rests = request.standing().of("async").isEmpty();
        request.catchUp(quorate.now(), quorate.now());
        twins.add(request, key, rests ? Duration.ZERO : Standing.SLACK);
    }

    /** New instances run on the newest of the imported versions. */
    private void startAnew(Quorate quorate, Twins twins, int count) {
        for (int at = 0; at < count; at++) {
            Map.Entry<Model, String> version = Company.one(random, List.copyOf(newest.values()));
            Request request = new Request(engine, version.getKey(), "new-" + at, random.nextLong());
            request.start(version.getValue(), quorate.now());
            String key = quorate.start(request.model.key(), request.businessKey, request.initiator, request.variables);
            twins.add(request, key, Standing.SLACK);
        }
    }

    private void afterwards(Request request, JsonNode answer, Quorate quorate, List<Command> here) {
        here.forEach(it -> count("commands in both"));
        long decided = here.stream().filter(it -> it.verb() == Verb.COMPLETE).count();
        List<JsonNode> shown = Past.decisions(quorate.trace(answer.path("instance_key").asText()), false);
        if (shown.size() != decided) {
            fault(request, decided + " decisions were made here, but these are not marked as imported: " + shown);
        }
        // A return leads to a step of the old engine if nobody has done that step here.
        for (int at = 0; at < here.size(); at++) {
            String target = here.get(at).verb() == Verb.RETURN ? here.get(at).to() : null;
            if (target != null && here.subList(0, at).stream()
                    .noneMatch(it -> it.item() != null && it.item().node().equals(target))) {
                count("return to an old step");
            }
        }
    }

    /** Fails for any fault, and if a trial that should have all situations lacks one. */
    void judge(boolean hasAll) {
        System.out.println("  " + counts);
        Tests.check(faults.isEmpty(), faults.size() + " faults\n" + String.join("\n", faults));
        Set<String> lacking = new TreeSet<>(Set.of("imported", "commands in both"));
        if (hasAll) {
            lacking.addAll(SITUATIONS);
            lacking.addAll(List.of("finished", "return to an old step", "past approve", "past reject"));
        }
        lacking.removeAll(counts.keySet());
        Tests.check(lacking.isEmpty(), "this has not occurred: " + lacking);
    }

    private void count(String what) {
        counts.merge(what, 1, Integer::sum);
    }

    private void fault(Request request, String what) {
        faults.add("  %s (%s of %s): %s\n    its commands: %s".formatted(request.businessKey, request.id(),
                request.model.key(), what, request.done));
    }
}
