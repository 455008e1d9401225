package moving;

import java.util.ArrayList;
import java.util.List;

/** The XML of one process or sub-process while it is drawn. It knows the elements, and makes no random choice. */
final class Sheet {
    /** A line that leaves a node and has no target yet. */
    record Line(String id, String from, String condition) {}

    private final StringBuilder xml = new StringBuilder();
    /** The schema wants these behind the nodes and lines. */
    private final StringBuilder associations = new StringBuilder();
    /** The messages, signals and errors of the file. */
    private final List<String> shared;
    private final int[] count;

    Sheet() {
        this(new ArrayList<>(), new int[1]);
    }

    private Sheet(List<String> shared, int[] count) {
        this.shared = shared;
        this.count = count;
    }

    /** A sheet for a sub-process of this one. */
    Sheet inner() {
        return new Sheet(shared, count);
    }

    /** A sheet for another file, whose ids differ from those of this one. */
    Sheet other() {
        return new Sheet(new ArrayList<>(), count);
    }

    String id(String kind) {
        return kind + ++count[0];
    }

    Line line(String from, String condition) {
        return new Line(id("line"), from, condition);
    }

    /** Draws a node behind these lines, and gives the line that leaves it. */
    Line node(String element, String id, String attributes, String content, Line... incoming) {
        xml.append("<%1$s id='%2$s' %3$s>%4$s</%1$s>\n".formatted(element, id, attributes, content));
        for (Line line : incoming) {
            connect(line, id);
        }
        return line(id, null);
    }

    void connect(Line line, String to) {
        String condition = line.condition == null ? ""
                : "<conditionExpression xsi:type='tFormalExpression'>${%s}</conditionExpression>"
                        .formatted(line.condition);
        xml.append("<sequenceFlow id='%s' sourceRef='%s' targetRef='%s'>%s</sequenceFlow>\n"
                .formatted(line.id, line.from, to, condition));
    }

    void associate(String from, String to) {
        associations.append("<association id='%s' associationDirection='One' sourceRef='%s' targetRef='%s'/>\n"
                .formatted(id("association"), from, to));
    }

    void end(String id, String content, Line line) {
        node("endEvent", id, "", content, line);
    }

    /** Declares a message, signal or error, and gives the definition of an event for it. */
    String event(String kind, String name) {
        String code = kind.equals("error") ? "errorCode" : "name";
        shared.add("<%s id='%s_ref' %s='%2$s'/>\n".formatted(kind, name, code));
        return "<%1$sEventDefinition %1$sRef='%2$s_ref'/>".formatted(kind, name);
    }

    String xml() {
        return "\n" + xml + associations;
    }

    String process(String key) {
        return String.join("", shared) + "<process id='%s' isExecutable='true'>%s</process>\n".formatted(key, xml());
    }
}
