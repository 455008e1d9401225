package moving;

import static moving.Company.one;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import moving.Command.Verb;
import moving.Model.Dialect;
import moving.Standing.Item;

/** One instance in the old engine, and the people who work on it at random. It never asks Quorate what to do. */
final class Request {
    final Model model;
    final String businessKey;
    final String initiator;
    final Map<String, Object> variables;
    /** All that was done to it. */
    final List<Command> done = new ArrayList<>();
    final List<Instant> doneAt = new ArrayList<>();
    final Random random;
    private final OldEngine engine;
    /** The ids of tasks, and the nodes, whose holder was changed. Engines differ in whom they ask there later. */
    private final Set<String> handedOn = new HashSet<>();
    /** Its jobs fail until there is an incident. */
    private boolean isDoomed;
    /** Its next verdict is a refusal. */
    private boolean isRefused;
    /** It is returned as soon as somebody can. */
    private boolean mustReturn;
    private String id;
    private Standing standing;

    Request(OldEngine engine, Model model, String businessKey, long seed) {
        this.engine = engine;
        this.model = model;
        this.businessKey = businessKey;
        random = new Random(seed);
        initiator = one(random, Company.PEOPLE);
        variables = Values.atStart(random, engine.dialect);
    }

    String id() {
        return id;
    }

    Standing standing() {
        return standing;
    }

    void start(String definition, Instant now) {
        engine.setClock(now);
        id = engine.start(definition, businessKey, initiator, variables);
        catchUp(now, now);
    }

    void catchUp(Instant from, Instant until) {
        if (standing == null || standing.end() == null && !standing.suspended()) {
            engine.setClock(from);
            standing = engine.catchUp(id, from, until);
        }
    }

    /** Without {@link #catchUp}, the job executor has not yet done what follows. */
    void perform(Command command, Instant now) {
        engine.setClock(now);
        engine.perform(id, command);
        done.add(command);
        doneAt.add(now);
        isRefused &= !command.variables().equals(model.verdict(false));
        mustReturn &= command.verb() != Verb.RETURN;
        if (command.verb() == Verb.TRANSFER || command.verb() == Verb.DELEGATE) {
            handedOn.addAll(List.of(command.item().id(), command.item().node()));
        }
        standing = new Standing(standing.items(), standing.variables(), null, command.verb() == Verb.SUSPEND);
    }

    /** Lives through the days before the export. It stops at a random point, or in a situation that is wanted. */
    void driveHalfWay(String definition, Instant export, Set<String> wanted) {
        int days = random.nextInt(4);
        isDoomed = wanted.contains("incident")
                && model.files().values().stream().anyMatch(it -> it.matches("(?s).*id=\"(job|external)\\d.*"));
        isRefused = wanted.contains("second round");
        boolean goesFar = isDoomed || wanted.contains("called process") && model.files().size() > 1;
        int commands = random.nextInt(8) == 0 || goesFar ? 60 : random.nextInt(12);
        Instant now = export.minus(Duration.ofDays(days)).minus(Duration.ofMinutes(3));
        start(definition, now);
        while (standing.end() == null) {
            now = now.plusMillis(1 + random.nextInt(2000));
            Command command = choose(true);
            if (days > 0 && (command == null || random.nextInt(3) == 0)) {
                days--;
                catchUp(now, now.plus(Duration.ofDays(1)));
                now = now.plus(Duration.ofDays(1));
            } else if (days == 0 && takes(wanted)) {
                break;
            } else if (days == 0 && (command == null || commands <= 0)) {
                leave(command, now);
                break;
            } else {
                commands--;
                perform(command, now);
                catchUp(now, now);
            }
        }
        isDoomed = false;
        isRefused = false;
    }

    private boolean takes(Set<String> wanted) {
        Set<String> found = situations();
        if (isDoomed && !found.contains("incident")) {
            return false;
        }
        mustReturn = wanted.contains("way back") && found.contains("way back");
        return wanted.removeAll(found);
    }

    /** Some are deleted or suspended at last, and for some the job executor has not yet done its part. */
    private void leave(Command next, Instant now) {
        int luck = random.nextInt(16);
        if (luck == 0) {
            perform(new Command(Verb.DELETE, null), now);
            catchUp(now, now);
        } else if (luck == 1) {
            perform(new Command(Verb.SUSPEND, null), now);
        } else if (luck < 5 && next != null) {
            perform(next, now);
            standing = engine.look(id);
        }
    }

    /** What is special about it now. */
    Set<String> situations() {
        Set<String> found = new TreeSet<>();
        for (Item item : standing.items()) {
            found.add(item.kind());
            if (!item.instance().equals(id)) {
                found.add("called process");
            }
            if (item.node().matches("(task|review)\\d+") && !targets(item).isEmpty()) {
                found.add("way back");
            }
            if (item.fact("owner") != null) {
                found.add("delegation");
            }
            if (item.node().matches("sign\\d+") && ((List<?>) variables.get("signers")).size() == 3
                    && standing.items().stream().filter(it -> it.node().equals(item.node())).count() == 2) {
                found.add("one of three signers done");
            }
        }
        if (standing.end() != null) {
            found.add(standing.end().equals("deleted") ? "deleted" : "finished");
        } else if (engine.nodeOfExecution(id).values().stream().anyMatch(it -> it.startsWith("join"))) {
            found.add("token at a join");
        }
        if (standing.suspended()) {
            found.add("suspended");
        }
        if (done.stream().anyMatch(it -> it.verb() == Verb.RETURN)) {
            found.add("jump");
        }
        if (done.stream().anyMatch(it -> it.verb() == Verb.COMPLETE && it.item().node().startsWith("revise"))) {
            found.add("second round");
        }
        return found;
    }

    /** The next command, or null if only time or a broadcast can help. */
    Command choose(boolean isAlone) {
        if (standing.suspended()) {
            return new Command(Verb.RESUME, null);
        }
        List<Command> choices = new ArrayList<>();
        for (Item item : standing.items()) {
            switch (item.kind()) {
                case "task" -> choices.add(forTask(item, isAlone));
                case "job" -> choices.add(new Command(fails(item) ? Verb.FAIL : Verb.WORK, item));
                case "incident" -> choices.add(new Command(Verb.REPAIR, item));
                case "message", "signal" -> {
                    int odds = item.node().startsWith("messageStart") ? 25 : 3;
                    if (random.nextInt(odds) == 0 && (isAlone || item.kind().equals("message")) && canTake(item)) {
                        choices.add(new Command(Verb.SEND, item, null, null, Map.of("sent", item.node()), null));
                    }
                }
                default -> { }
            }
        }
        return choices.isEmpty() ? null : one(random, choices);
    }

    /** Activiti breaks a foreign key if an event sub-process interrupts more than the process and one token. */
    private boolean canTake(Item event) {
        return engine.dialect != Dialect.ACTIVITI || !event.node().startsWith("messageStart")
                || engine.nodeOfExecution(id).size() <= 3 && standing.of("task").size() == 1
                        && standing.of("task").get(0).instance().equals(id);
    }

    /** What has failed once mostly fails again. */
    private boolean fails(Item job) {
        return isDoomed || random.nextInt(10) < (job.facts().get("attempts").equals(OldEngine.ATTEMPTS) ? 4 : 9);
    }

    private Command forTask(Item task, boolean isAlone) {
        String person = task.fact("assignee");
        int luck = random.nextInt(20);
        List<String> targets = targets(task);
        if (person == null) {
            String candidate = one(random, task.fact("users").isEmpty()
                    ? Company.GROUPS.get(one(random, List.of(task.fact("groups").split(","))))
                    : List.of(task.fact("users").split(",")));
            return luck < 14 || mustReturn ? new Command(Verb.CLAIM, task, candidate, null)
                    : completion(task, candidate);
        }
        if (task.fact("owner") != null) {
            return new Command(Verb.RESOLVE, task, person, null);
        }
        if (luck < 3 && !handedOn.contains(task.id())) {
            return luck == 0 ? new Command(Verb.TRANSFER, task, person, Company.deputy(person))
                    : new Command(Verb.DELEGATE, task, person, Company.aide(person));
        }
        if (luck == 3 && !handedOn.contains(task.id())
                && done.stream().anyMatch(it -> it.verb() == Verb.CLAIM && it.item().id().equals(task.id()))) {
            return new Command(Verb.UNCLAIM, task, person, null);
        }
        // Quorate lets nobody leave a multi-instance activity by a return, and Activiti's command moves one token.
        boolean canLeave = !task.node().startsWith("sign") || isAlone && engine.dialect != Dialect.ACTIVITI;
        boolean wants = mustReturn || luck > 15 && done.stream().filter(it -> it.verb() == Verb.RETURN).count() < 2;
        if (wants && canLeave && !targets.isEmpty()) {
            return new Command(Verb.RETURN, task, person, one(random, targets));
        }
        return completion(task, person);
    }

    private List<String> targets(Item task) {
        return model.returns().getOrDefault(task.node(), List.of()).stream().filter(it -> !handedOn.contains(it))
                .toList();
    }

    private Command completion(Item task, String person) {
        Map<String, Object> set = Map.of();
        if (task.node().startsWith("revise")) {
            set = Map.of("amount", Values.amount(random));
        } else if (task.node().matches("(review|sign).*")) {
            set = model.verdict(random.nextInt(task.node().startsWith("sign") ? 6 : 3) > 0 && !isRefused);
        }
        String opinion = "opinion " + done.size()
                + one(random, List.of("", "：同意，\n  请尽快办理", " and so on".repeat(30)));
        return new Command(Verb.COMPLETE, task, person, null, set, random.nextInt(4) == 0 ? null : opinion);
    }
}
