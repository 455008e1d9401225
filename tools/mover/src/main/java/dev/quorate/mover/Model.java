package dev.quorate.mover;

import java.io.StringReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** The shape of a process, as far as it is needed to understand rows. It evaluates nothing. */
final class Model {
    private static final String BPMN = "http://www.omg.org/spec/BPMN/20100524/MODEL";
    private static final Set<String> SCOPES = Set.of("subProcess", "transaction", "adHocSubProcess");

    /** An activity, event or gateway. */
    static final class Node {
        String id;
        String kind;
        Node parent;
        boolean isRepeated;
        boolean isSequential;
        /** The variables that hold the item of a run, and all items. */
        String item;
        String collection;
        /** An end event that ends more than its own token. */
        boolean breaksOff;
        boolean isCaught;
        final Map<String, String> attributes = new HashMap<>();
        final Set<Node> sources = new HashSet<>();
        final Set<Node> targets = new HashSet<>();
        /** The activity that a boundary event watches. */
        Node host;

        boolean is(String other) {
            return kind.equals(other);
        }

        boolean isScope() {
            return SCOPES.contains(kind);
        }

        boolean isJoin() {
            return is("parallelGateway") || is("inclusiveGateway");
        }

        boolean startsByEvent() {
            return is("startEvent") && parent != null && "true".equals(parent.attributes.get("triggeredByEvent"));
        }

        boolean followsEventGateway() {
            return sources.stream().anyMatch(it -> it.is("eventBasedGateway"));
        }

        /** True if code or a caller can set variables here. Listeners can do so anywhere. */
        boolean mayWrite() {
            return kind.endsWith("Task") && !is("manualTask") || is("callActivity") || is("startEvent") || isCaught
                    || attributes.containsKey("executionListener") || attributes.containsKey("inputOutput");
        }
    }

    /** A sequence flow. */
    record Line(String id, Node source, Node target) {
    }

    final Map<String, Node> nodes = new HashMap<>();
    final Map<String, Line> lines = new HashMap<>();

    /** Reads one process of a file. It fetches nothing that the file names. */
    Model(String text, String key) throws XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        XMLStreamReader xml = factory.createXMLStreamReader(new StringReader(text));
        List<Map<String, String>> flows = new ArrayList<>();
        while (xml.hasNext()) {
            if (xml.next() == XMLStreamConstants.START_ELEMENT && xml.getLocalName().equals("process")
                    && key.equals(xml.getAttributeValue(null, "id"))) {
                readProcess(xml, flows);
            }
        }
        for (Map<String, String> flow : flows) {
            Line line = new Line(flow.get("id"), nodes.get(flow.get("sourceRef")), nodes.get(flow.get("targetRef")));
            if (line.source != null && line.target != null) {
                // Flowable's history has this name for a flow without an id.
                lines.put(line.id != null ? line.id : "_flow_" + line.source.id + "__" + line.target.id, line);
                line.source.targets.add(line.target);
                line.target.sources.add(line.source);
            }
        }
        nodes.values().forEach(node -> node.host = nodes.get(node.attributes.get("attachedToRef")));
    }

    Node node(String id) {
        Node node = nodes.get(id);
        if (node == null) {
            throw new LeftOut("node-unknown", id, null, "the instance has been here, but its version of the process "
                    + "has no such node; it was migrated or changed while it ran");
        }
        return node;
    }

    private void readProcess(XMLStreamReader xml, List<Map<String, String>> flows) throws XMLStreamException {
        Deque<Optional<Node>> around = new ArrayDeque<>(List.of(Optional.empty()));
        while (!around.isEmpty()) {
            int event = xml.next();
            if (event == XMLStreamConstants.END_ELEMENT) {
                around.pop();
            } else if (event == XMLStreamConstants.START_ELEMENT) {
                Node owner = around.peek().orElse(null);
                String kind = xml.getLocalName();
                Map<String, String> attributes = new HashMap<>();
                for (int at = 0; at < xml.getAttributeCount(); at++) {
                    attributes.put(xml.getAttributeLocalName(at), xml.getAttributeValue(at));
                }
                if (BPMN.equals(xml.getNamespaceURI()) && (SCOPES.contains(kind)
                        || kind.matches("task|callActivity|.*(Task|Event|Gateway)")) && attributes.containsKey("id")) {
                    Node node = new Node();
                    node.id = attributes.get("id");
                    node.kind = kind;
                    node.parent = owner;
                    node.attributes.putAll(attributes);
                    nodes.put(node.id, node);
                    owner = node;
                } else if (kind.equals("sequenceFlow")) {
                    flows.add(attributes);
                } else if (owner != null) {
                    describe(owner, kind, attributes);
                }
                around.push(Optional.ofNullable(owner));
            }
        }
    }

    private static void describe(Node node, String part, Map<String, String> attributes) {
        switch (part) {
            case "multiInstanceLoopCharacteristics" -> {
                node.isRepeated = true;
                node.isSequential = "true".equals(attributes.get("isSequential"));
                node.item = attributes.get("elementVariable");
                node.collection = attributes.getOrDefault("collection", "").replaceAll("[$#{}\\s]", "");
            }
            case "inputDataItem" -> node.item = attributes.get("name");
            case "terminateEventDefinition", "errorEventDefinition", "escalationEventDefinition",
                    "cancelEventDefinition" -> node.breaksOff = node.is("endEvent");
            case "messageEventDefinition", "signalEventDefinition" -> node.isCaught = true;
            default -> node.attributes.putIfAbsent(part, "");
        }
    }
}
