package moving;

import static moving.Company.one;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import moving.Model.Dialect;
import moving.Sheet.Line;

/** Draws random models from nested blocks, as people draw them for the old engine: with no attribute of Quorate. */
final class Drawing {
    private enum Block {
        TASK, REVIEW, SIGN, SIGN_IN_TURN, CHOICE, PARALLEL, INCLUSIVE, SUB_PROCESS, RUNS, DEADLINE, TIMER, MESSAGE,
        SIGNAL, RACE, CALL, JOB, EXTERNAL, CODE, LINES, SPECIAL, UNDO;

        boolean nests() {
            return List.of(CHOICE, PARALLEL, INCLUSIVE, SUB_PROCESS, CALL).contains(this);
        }
    }

    /**
     * Where a block is drawn.
     *
     * @param refusal the kind of end that a refusal may lead to here, or null if it must lead back
     * @param ending the content of such an end
     */
    private record Place(Sheet sheet, int depth, String refusal, String ending) {
        Place deeper() {
            return new Place(sheet, depth + 1, refusal, ending);
        }

        /** Beside other branches, a plain end would leave them waiting at the join. */
        Place branch() {
            if ("denied".equals(refusal)) {
                return new Place(sheet, depth + 1, "stopped", "<terminateEventDefinition/>");
            }
            return "".equals(ending) ? new Place(sheet, depth + 1, null, null) : deeper();
        }
    }

    private static final int DEPTH_MAX = 2;
    private static final String CODE = "x:class='" + Work.class.getName() + "'";

    private final Random random;
    private final Dialect dialect;
    /** Blocks are dealt like cards, so that a few models have every kind. */
    private final Deque<Block> deck = new ArrayDeque<>();
    private Model model;
    private int timers;
    private int bookings;
    private int drawn;

    Drawing(Random random, Dialect dialect) {
        this.random = random;
        this.dialect = dialect;
    }

    Model draw(String key) {
        // All versions of a process have the verdict in the same variable.
        model = new Model(key, new TreeMap<>(), new TreeMap<>(), key.hashCode() % 2 == 0);
        timers = 0;
        drawn++;
        Sheet sheet = new Sheet();
        Line line = sheet.node("startEvent", "start", "x:initiator='starter'", "");
        line = sequence(new Place(sheet, 0, "denied", ""), line, 3);
        sheet.end("granted", "", line);
        if (random.nextInt(3) == 0) {
            eventProcess(sheet, "withdrawn");
        }
        model.files().put(key + ".bpmn", dialect.file(sheet.process(key)));
        return model;
    }

    private Line sequence(Place place, Line from, int blocks) {
        List<String> earlier = new ArrayList<>();
        Line line = from;
        if (place.depth == 0 || random.nextInt(4) == 0) {
            line = task(place.sheet, "task", "x:assignee='" + holder() + "'", line);
            earlier.add(line.from());
        }
        for (int count = 0; count < blocks; count++) {
            int before = bookings;
            line = block(deal(place), place, line, earlier);
            // A return past a booking runs its handler in Quorate, and a jump in the old engines does not.
            if (bookings > before) {
                earlier.clear();
            }
        }
        return line;
    }

    private Block deal(Place place) {
        while (true) {
            for (Block block : deck) {
                if (place.depth < DEPTH_MAX || !block.nests()) {
                    deck.remove(block);
                    return block;
                }
            }
            List<Block> cards = new ArrayList<>(List.of(Block.values()));
            cards.addAll(List.of(Block.TASK, Block.REVIEW, Block.REVIEW, Block.SIGN, Block.PARALLEL));
            Collections.shuffle(cards, random);
            deck.addAll(cards);
        }
    }

    private Line block(Block block, Place place, Line line, List<String> earlier) {
        Sheet sheet = place.sheet;
        return switch (block) {
            case TASK -> returning(task(sheet, "task", people() + (random.nextInt(3) == 0 ? async() : ""), line),
                    earlier);
            case REVIEW -> judged(place, returning(task(sheet, "review", people(), line), earlier));
            case SIGN, SIGN_IN_TURN -> {
                Line signed = returning(sign(sheet, block == Block.SIGN_IN_TURN, line), earlier);
                yield random.nextInt(4) == 0 ? signed : judged(place, signed);
            }
            case CHOICE -> choice(place, line);
            case PARALLEL -> parallel(place, line);
            case INCLUSIVE -> inclusive(place, line);
            case SUB_PROCESS -> subProcess(place, line);
            case RUNS -> runs(sheet, line);
            case DEADLINE -> watched(sheet, task(sheet, "task", people(), line), true);
            case TIMER -> caught(sheet, "timer", line);
            case MESSAGE -> random.nextBoolean() ? caught(sheet, "message", line) : receive(sheet, line);
            case SIGNAL -> caught(sheet, "signal", line);
            case RACE -> race(sheet, line);
            case CALL -> call(place, line);
            case JOB -> job(sheet, line);
            case EXTERNAL -> external(sheet, line);
            case CODE -> code(sheet, line);
            case LINES -> lines(sheet, line);
            case SPECIAL -> special(sheet, line);
            // Activiti does not run the handler.
            case UNDO -> dialect == Dialect.ACTIVITI ? code(sheet, line) : undo(sheet, line);
        };
    }

    private Line task(Sheet sheet, String kind, String attributes, Line... lines) {
        String id = sheet.id(kind);
        String more = one(random, List.of("", "", " x:priority='80'", " x:dueDate='P3D'"));
        return sheet.node("userTask", id, "name='审批 %s' %s%s".formatted(id, attributes, more), "", lines);
    }

    private Line returning(Line behind, List<String> earlier) {
        model.returns().put(behind.from(), List.copyOf(earlier));
        return behind;
    }

    private String holder() {
        return one(random, List.of("${starter}", "${manager}", one(random, Company.PEOPLE)));
    }

    private String people() {
        return one(random, List.of("x:assignee='" + holder() + "'", "x:assignee='" + holder() + "'",
                "x:candidateGroups='finance'", "x:candidateGroups='finance,legal'",
                "x:candidateUsers='ann,${manager}'"));
    }

    private String async() {
        return dialect == Dialect.CAMUNDA ? " x:asyncBefore='true'" : " x:async='true'";
    }

    private String verdict(boolean approves) {
        if (model.usesWords()) {
            return "result == &quot;" + (approves ? "agree" : "refuse") + "&quot;";
        }
        return approves ? "approved" : "!approved";
    }

    /** A gateway that reads the verdict of the task before it. */
    private Line judged(Place place, Line behind) {
        Sheet sheet = place.sheet;
        String gateway = sheet.id("judge");
        sheet.node("exclusiveGateway", gateway, "", "", behind);
        Line no = sheet.line(gateway, verdict(false));
        if (place.refusal != null && random.nextBoolean()) {
            sheet.end(sheet.id(place.refusal), place.ending, no);
        } else {
            sheet.connect(task(sheet, "revise", "x:assignee='${starter}'", no), behind.from());
        }
        return sheet.line(gateway, verdict(true));
    }

    private Line sign(Sheet sheet, boolean inTurn, Line line) {
        String enough = one(random, List.of("", "", "nrOfCompletedInstances >= 2", verdict(false),
                "nrOfCompletedInstances / nrOfInstances >= 0.6"));
        return sheet.node("userTask", sheet.id(inTurn ? "signInTurn" : "sign"), "name='会签' x:assignee='${signer}'",
                loop(inTurn, enough), line);
    }

    static String loop(boolean inTurn, String enough) {
        return "<multiInstanceLoopCharacteristics isSequential='%s' x:collection='${signers}'".formatted(inTurn)
                + " x:elementVariable='signer'>"
                + (enough.isEmpty() ? "" : "<completionCondition>${" + enough + "}</completionCondition>")
                + "</multiInstanceLoopCharacteristics>";
    }

    private Line choice(Place place, Line line) {
        Sheet sheet = place.sheet;
        String gateway = sheet.id("choice");
        Line otherwise = sheet.line(gateway, null);
        sheet.node("exclusiveGateway", gateway, "default='" + otherwise.id() + "'", "", line);
        Line large = sequence(place.deeper(), sheet.line(gateway, "amount > 3000"), 1);
        Line small = sequence(place.deeper(), otherwise, random.nextInt(2));
        return sheet.node("exclusiveGateway", sheet.id("merge"), "", "", large, small);
    }

    private Line parallel(Place place, Line line) {
        Sheet sheet = place.sheet;
        String fork = sheet.node("parallelGateway", sheet.id("fork"), "", "", line).from();
        Line[] ends = new Line[2 + random.nextInt(4) / 3];
        for (int at = 0; at < ends.length; at++) {
            ends[at] = sequence(place.branch(), sheet.line(fork, null), at < 2 ? 1 : random.nextInt(2));
        }
        return sheet.node("parallelGateway", sheet.id("join"), "", "", ends);
    }

    private Line inclusive(Place place, Line line) {
        Sheet sheet = place.sheet;
        String fork = sheet.id("some");
        Line otherwise = sheet.line(fork, null);
        sheet.node("inclusiveGateway", fork, "default='" + otherwise.id() + "'", "", line);
        return sheet.node("inclusiveGateway", sheet.id("join"), "", "",
                sequence(place.branch(), sheet.line(fork, "amount > 2000"), 1),
                sequence(place.branch(), sheet.line(fork, "urgent"), 1), task(sheet, "task", people(), otherwise));
    }

    private Line subProcess(Place place, Line line) {
        Sheet sheet = place.sheet;
        Sheet inner = sheet.inner();
        String id = sheet.id("sub");
        String error = random.nextBoolean() ? sheet.event("error", "error_" + id) : null;
        Place inside = new Place(inner, place.depth + 1, error == null ? null : "end", error);
        Line last = sequence(inside, inner.node("startEvent", sheet.id("start"), "", ""), 1);
        inner.end(sheet.id("end"), "", judged(inside, task(inner, "review", people(), last)));
        // Activiti never listens for an event sub-process in here. In Flowable, a sub-process that has one and also a
        // boundary event never ends.
        boolean listens = random.nextBoolean()
                && (dialect == Dialect.CAMUNDA || dialect == Dialect.FLOWABLE && error == null);
        if (listens) {
            eventProcess(inner, "end");
        }
        Line behind = sheet.node("subProcess", id, "", inner.xml(), line);
        if (error != null) {
            return beside(sheet, behind, sheet.node("boundaryEvent", sheet.id("error"), attached(id, true), error));
        }
        return listens && dialect == Dialect.FLOWABLE ? behind : watched(sheet, behind, false);
    }

    /** A sub-process or call with a run for each signer. */
    private Line runs(Sheet sheet, Line line) {
        boolean calls = random.nextInt(3) == 0;
        Sheet inner = calls ? sheet.other() : sheet.inner();
        Line last = inner.node("startEvent", sheet.id("start"), "", "");
        for (int count = 0; count < 2; count++) {
            last = task(inner, "task", "x:assignee='${signer}'", last);
        }
        inner.end(sheet.id("end"), "", last);
        String loop = loop(random.nextInt(3) == 0, one(random, List.of("", "nrOfCompletedInstances >= 2")));
        return calls ? calling(sheet, inner, "<x:in source='signer' target='signer'/>", loop, line)
                : sheet.node("subProcess", sheet.id("runs"), "", loop + inner.xml(), line);
    }

    private Line call(Place place, Line line) {
        Sheet inner = place.sheet.other();
        Line first = inner.node("startEvent", inner.id("start"), "", "");
        inner.end(inner.id("end"), "", sequence(new Place(inner, place.depth + 1, "end", ""), first, 2));
        StringBuilder mappings = new StringBuilder("<x:out source='amount' target='checkedAmount'/>");
        for (String name : List.of("starter", "manager", "amount", "urgent", "signers", Values.SKIPS)) {
            mappings.append("<x:in source='%1$s' target='%1$s'/>".formatted(name));
        }
        Line behind = calling(place.sheet, inner, mappings.toString(), "", line);
        return random.nextInt(4) == 0 ? watched(place.sheet, behind, false) : behind;
    }

    private Line calling(Sheet sheet, Sheet called, String mappings, String loop, Line line) {
        String id = sheet.id("call");
        String key = unique(id);
        model.files().put(key + ".bpmn", dialect.file(called.process(key)));
        return sheet.node("callActivity", id, "calledElement='" + key + "'",
                "<extensionElements>" + mappings + "</extensionElements>" + loop, line);
    }

    /** Attaches an event to the activity before this line. It takes the work away, or starts a reminder. */
    private Line watched(Sheet sheet, Line behind, boolean byTimer) {
        boolean interrupts = random.nextBoolean();
        String kind = byTimer ? "timer" : one(random, List.of("timer", "message", "signal"));
        String id = sheet.id(kind);
        boolean repeats = kind.equals("timer") && !interrupts && random.nextBoolean();
        String definition = repeats ? timer("timeCycle", "R3/") : definition(sheet, kind, id);
        Line event = sheet.node("boundaryEvent", id, attached(behind.from(), interrupts), definition);
        if (interrupts) {
            return beside(sheet, behind, event);
        }
        sheet.end(sheet.id("end"), "", task(sheet, "remind", "x:assignee='${manager}'", event));
        return behind;
    }

    private static String attached(String host, boolean interrupts) {
        return "attachedToRef='%s' cancelActivity='%s'".formatted(host, interrupts);
    }

    private Line beside(Sheet sheet, Line usual, Line other) {
        return sheet.node("exclusiveGateway", sheet.id("merge"), "", "", usual, task(sheet, "task", people(), other));
    }

    private void eventProcess(Sheet sheet, String end) {
        Sheet inner = sheet.inner();
        String id = sheet.id("messageStart");
        boolean interrupts = dialect == Dialect.ACTIVITI || random.nextBoolean();
        Line line = inner.node("startEvent", id, "isInterrupting='" + interrupts + "'",
                definition(inner, "message", id));
        String kind = interrupts ? "task" : "aside";
        inner.end(sheet.id(interrupts ? end : "end"), "", task(inner, kind, people(), line));
        sheet.node("subProcess", sheet.id("event"), "triggeredByEvent='true'", inner.xml());
    }

    private Line caught(Sheet sheet, String kind, Line line) {
        String id = sheet.id(kind);
        return sheet.node("intermediateCatchEvent", id, "", definition(sheet, kind, id), line);
    }

    /** Only Camunda gives a receive task a message. The others trigger its execution. */
    private Line receive(Sheet sheet, Line line) {
        String id = sheet.id("receive");
        if (dialect != Dialect.CAMUNDA) {
            return sheet.node("receiveTask", id, "", "", line);
        }
        sheet.event("message", unique(id));
        return sheet.node("receiveTask", id, "messageRef='" + unique(id) + "_ref'", "", line);
    }

    private Line race(Sheet sheet, Line line) {
        String gateway = sheet.node("eventBasedGateway", sheet.id("race"), "", "", line).from();
        return beside(sheet, caught(sheet, "message", sheet.line(gateway, null)),
                caught(sheet, "timer", sheet.line(gateway, null)));
    }

    private String definition(Sheet sheet, String kind, String id) {
        return kind.equals("timer") ? timer("timeDuration", "") : sheet.event(kind, unique(id));
    }

    /** The timers of a model are far enough apart that their order does not depend on the speed of the machine. */
    private String timer(String element, String repeats) {
        return "<timerEventDefinition><%1$s>%2$sP%3$dDT%4$dM</%1$s></timerEventDefinition>"
                .formatted(element, repeats, 1 + random.nextInt(2), 97 + 23 * timers++);
    }

    private Line job(Sheet sheet, Line line) {
        return sheet.node("serviceTask", sheet.id("job"), CODE + async(), "", line);
    }

    private Line external(Sheet sheet, Line line) {
        if (dialect == Dialect.ACTIVITI) {
            return job(sheet, line);
        }
        String type = dialect == Dialect.CAMUNDA ? "external" : "external-worker";
        return sheet.node("serviceTask", sheet.id("external"), "x:type='" + type + "' x:topic='book'", "", line);
    }

    /** Code that the old engine runs in the command of the person before it. */
    private Line code(Sheet sheet, Line line) {
        Line done = sheet.node("serviceTask", sheet.id("code"), CODE, "", task(sheet, "task", people(), line));
        String result = dialect == Dialect.CAMUNDA ? "x:resultVariable" : "x:resultVariableName";
        return sheet.node("serviceTask", sheet.id("sum"), "x:expression='${amount + 1}' " + result + "='total'", "",
                done);
    }

    /** The conditions stand on the lines of the task, and these meet again without a gateway. */
    private Line lines(Sheet sheet, Line line) {
        String review = task(sheet, "review", people(), line).from();
        Line revised = task(sheet, "revise", "x:assignee='${starter}'", sheet.line(review, verdict(false)));
        return sheet.node("manualTask", sheet.id("manual"), "", "", revised, sheet.line(review, verdict(true)));
    }

    /** A task with a listener, and with what only this engine has. */
    private Line special(Sheet sheet, Line line) {
        String listener = "<x:taskListener event='complete' class='" + Work.class.getName() + "'/>";
        if (dialect != Dialect.CAMUNDA) {
            Line skipped = task(sheet, "task", people() + " x:skipExpression='${urgent}'", line);
            return sheet.node("userTask", sheet.id("task"), people(),
                    "<extensionElements>" + listener + "</extensionElements>", skipped);
        }
        return sheet.node("userTask", sheet.id("task"), "x:assignee='${local}' x:asyncAfter='true'", """
                <extensionElements><x:inputOutput><x:inputParameter name='local'>${manager}</x:inputParameter>
                <x:outputParameter name='mapped'>${local}</x:outputParameter></x:inputOutput>%s</extensionElements>"""
                .formatted(listener), line);
    }

    /** A refusal has a booking undone, which may have been made in the old engine. */
    private Line undo(Sheet sheet, Line line) {
        Line booked = sheet.node("serviceTask", sheet.id("code"), CODE, "", task(sheet, "task", people(), line));
        bookings++;
        String event = sheet.id("compensation");
        String handler = sheet.id("code");
        sheet.node("boundaryEvent", event, "attachedToRef='" + booked.from() + "'", "<compensateEventDefinition/>");
        sheet.node("serviceTask", handler, CODE + " isForCompensation='true'", "");
        sheet.associate(event, handler);
        String gateway = sheet.node("exclusiveGateway", sheet.id("judge"), "", "",
                task(sheet, "review", people(), booked)).from();
        Line undone = sheet.node("intermediateThrowEvent", sheet.id("undo"), "",
                "<compensateEventDefinition activityRef='" + booked.from() + "'/>",
                sheet.line(gateway, verdict(false)));
        return task(sheet, "task", people(), undone, sheet.line(gateway, verdict(true)));
    }

    private String unique(String id) {
        return "m" + drawn + "_" + id;
    }
}
