package dev.quorate.spring;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** What a BPMN file says about Java code and a job does not carry. It judges nothing; that is the engine's task. */
record Outline(Map<String, Node> nodes) {
    private static final String BPMN = "http://www.omg.org/spec/BPMN/20100524/MODEL";
    private static final String QUORATE = "https://quorate.dev/bpmn";
    private static final List<String> ENGINES = List.of(
            "http://camunda.org/schema/1.0/bpmn", "http://flowable.org/bpmn", "http://activiti.org/bpmn");
    private static final Node UNKNOWN = new Node(null, null, null, false, List.of());

    /**
     * A process, node or flow.
     *
     * @param work the code that does its work, or null
     */
    record Node(String name, String assignee, Code work, boolean hasResultVariable, List<Code> listeners) {}

    /**
     * A class, delegate or expression.
     *
     * @param event that of a listener
     * @param fields the names of the injected fields, each with its expression, or null for a constant
     */
    record Code(String jobType, String event, Map<String, String> fields) {}

    /** Reads a file that the engine has accepted. */
    static Outline of(byte[] xml) {
        return of(new InputSource(new ByteArrayInputStream(xml)));
    }

    static Outline of(String xml) {
        return of(new InputSource(new StringReader(xml.startsWith("\uFEFF") ? xml.substring(1) : xml)));
    }

    private static Outline of(InputSource xml) {
        Map<String, Node> nodes = new HashMap<>();
        try {
            for (Element element : all(xml)) {
                if (BPMN.equals(element.getNamespaceURI()) && element.hasAttribute("id")) {
                    nodes.put(element.getAttribute("id"), read(element));
                }
            }
        } catch (SAXException error) {
            throw new IllegalArgumentException("The model can't be read: " + error.getMessage(), error);
        }
        return new Outline(nodes);
    }

    /** The endpoints that a file names. A file that is no XML has none, and its deployment says what is wrong. */
    static List<String> endpoints(byte[] xml) {
        try {
            return all(new InputSource(new ByteArrayInputStream(xml))).stream()
                    .map(it -> QUORATE.equals(it.getNamespaceURI())
                            ? it.getAttribute("endpoint")
                            : it.getAttributeNS(QUORATE, "endpoint"))
                    .map(String::strip)
                    .filter(it -> it.matches("[\\w.-]+"))
                    .toList();
        } catch (SAXException error) {
            return List.of();
        }
    }

    Node node(String id) {
        return nodes.getOrDefault(id, UNKNOWN);
    }

    Set<String> jobTypes() {
        Set<String> types = new LinkedHashSet<>();
        for (Node node : nodes.values()) {
            if (node.work() != null) {
                types.add(node.work().jobType());
            }
            node.listeners().forEach(it -> types.add(it.jobType()));
        }
        return types;
    }

    private static Node read(Element element) {
        List<Element> carriers = new ArrayList<>(List.of(element));
        carriers.addAll(children(element, "messageEventDefinition"));
        List<Element> fields = new ArrayList<>();
        List<Code> listeners = new ArrayList<>();
        for (Element carrier : carriers) {
            for (Element extensions : children(carrier, "extensionElements")) {
                fields.addAll(children(extensions, "field"));
                for (Element listener : children(extensions, "executionListener", "taskListener")) {
                    listeners.add(code(listener, children(listener, "field")));
                }
            }
        }
        listeners.removeIf(Objects::isNull);
        Code work = carriers.stream().map(it -> code(it, fields)).filter(Objects::nonNull).findFirst().orElse(null);
        boolean hasResult = carriers.stream()
                .anyMatch(it -> attribute(it, "resultVariable") != null || attribute(it, "resultVariableName") != null);
        return new Node(attribute(element, "name"), attribute(element, "assignee"), work, hasResult, listeners);
    }

    private static Code code(Element element, List<Element> fields) {
        Map<String, String> expressions = new HashMap<>();
        for (Element field : fields) {
            var inside = children(field, "expression").stream().map(it -> it.getTextContent().strip()).findFirst();
            expressions.put(field.getAttribute("name"), inside.orElse(attribute(field, "expression")));
        }
        for (String name : List.of("class", "delegateExpression", "expression")) {
            String value = attribute(element, name);
            if (value != null) {
                String prefix = name.equals("delegateExpression") ? "delegate" : name;
                return new Code(prefix + ":" + value, element.getAttribute("event"), expressions);
            }
        }
        return null;
    }

    private static String attribute(Element element, String name) {
        String value = element.getAttribute(name);
        for (String engine : ENGINES) {
            value = value.isBlank() ? element.getAttributeNS(engine, name) : value;
        }
        return value.isBlank() ? null : value.strip();
    }

    private static List<Element> children(Element parent, String... names) {
        return elements(parent.getChildNodes()).stream().filter(it -> List.of(names).contains(it.getLocalName()))
                .toList();
    }

    private static List<Element> elements(NodeList nodes) {
        return IntStream.range(0, nodes.getLength())
                .mapToObj(nodes::item)
                .filter(Element.class::isInstance)
                .map(Element.class::cast)
                .toList();
    }

    private static List<Element> all(InputSource xml) throws SAXException {
        try {
            var factory = DocumentBuilderFactory.newDefaultNSInstance();
            factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
            var builder = factory.newDocumentBuilder();
            builder.setErrorHandler(new DefaultHandler());
            return elements(builder.parse(xml).getElementsByTagName("*"));
        } catch (ParserConfigurationException | IOException error) {
            throw new SAXException(error);
        }
    }
}
