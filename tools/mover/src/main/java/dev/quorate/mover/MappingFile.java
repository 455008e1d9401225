package dev.quorate.mover;

import dev.quorate.mover.Mapping.From;
import dev.quorate.mover.Mapping.Meaning;
import dev.quorate.mover.Mapping.Rule;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.tomlj.Toml;
import org.tomlj.TomlArray;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;
import tools.jackson.databind.JsonNode;

/** Reads the mapping file. All that it says is obeyed, or refused with its place and a hint. */
final class MappingFile {
    private static final int FILE_BYTES_MAX = 16 << 20;

    /** A table, and the place where it begins. */
    private record Part(TomlTable table, String file, String place) {
        Object get(String key) {
            return table.get(List.of(key));
        }

        String place(String key) {
            TomlPosition at = table.inputPositionOf(List.of(key));
            return at == null ? place : MappingFile.place(file, at);
        }

        Mistake wrong(String key, String hint) {
            return new Mistake(place(key) + ": `" + key + "` " + hint);
        }

        void allow(String... keys) {
            for (String key : table.keySet()) {
                if (!List.of(keys).contains(key)) {
                    throw wrong(key, "is not known here; use " + String.join(", ", keys));
                }
            }
        }

        String text(String key) {
            if (get(key) == null || get(key) instanceof String text && !text.isBlank()) {
                return (String) get(key);
            }
            throw wrong(key, "must be a text in quotes that is not empty");
        }

        List<Object> list(String key) {
            if (get(key) != null && !(get(key) instanceof TomlArray)) {
                throw wrong(key, "must be a list, in square brackets");
            }
            return get(key) == null ? List.of() : ((TomlArray) get(key)).toList();
        }

        List<String> texts(String key) {
            if (!list(key).stream().allMatch(String.class::isInstance)) {
                throw wrong(key, "must be a list of texts in quotes");
            }
            return list(key).stream().map(String.class::cast).toList();
        }

        Part part(String key) {
            if (get(key) != null && !(get(key) instanceof TomlTable)) {
                throw wrong(key, "must be a table");
            }
            return new Part(get(key) == null ? Toml.parse("") : (TomlTable) get(key), file, place(key));
        }
    }

    private MappingFile() {
    }

    static Mapping read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(FILE_BYTES_MAX + 1);
            if (bytes.length > FILE_BYTES_MAX) {
                throw new Mistake(file + ": it is larger than " + (FILE_BYTES_MAX >> 20) + " MiB");
            }
            return parse(file.toString(), Texts.decode(bytes, StandardCharsets.UTF_8));
        } catch (CharacterCodingException wrong) {
            throw new Mistake(file + ": this is no text in UTF-8; save it in that encoding");
        }
    }

    static Mapping parse(String file, String text) {
        TomlParseResult toml = Toml.parse(text);
        if (toml.hasErrors()) {
            throw new Mistake(place(file, toml.errors().get(0).position()) + ": " + toml.errors().get(0).getMessage());
        }
        Part top = new Part(toml, file, file);
        top.allow("verdict", "opinion", "leave_out", "people_variables", "people", "groups");
        Mapping mapping = new Mapping();
        mapping.leaveOut.addAll(top.texts("leave_out"));
        mapping.peopleVariables.addAll(top.texts("people_variables"));
        names(top.part("people"), mapping.people);
        names(top.part("groups"), mapping.groups);
        rules(top, "verdict", MappingFile::verdict, mapping.verdicts);
        rules(top, "opinion", MappingFile::opinion, mapping.opinions);
        return mapping;
    }

    private static void names(Part part, Map<String, String> names) {
        Set<String> taken = new HashSet<>();
        for (String old : part.table.keySet()) {
            if (part.get(old) instanceof TomlTable) {
                throw part.wrong(old, "begins an id with a dot; put the whole id into quotes");
            }
            if (!taken.add(part.text(old))) {
                throw part.wrong(old, "becomes " + part.text(old) + ", as another one does; give each its own id");
            }
            names.put(old, part.text(old));
        }
    }

    private static void rules(Part top, String key, Function<Part, Rule> reader, List<Rule> rules) {
        if (top.get(key) == null) {
            return;
        }
        if (!(top.get(key) instanceof TomlArray all) || !all.toList().stream().allMatch(TomlTable.class::isInstance)) {
            throw top.wrong(key, "must be written as [[" + key + "]]");
        }
        for (int at = 0; at < all.size(); at++) {
            Part part = new Part((TomlTable) all.get(at), top.file, place(top.file, all.inputPositionOf(at)));
            if (part.get("nodes") != null && part.texts("nodes").isEmpty()) {
                throw part.wrong("nodes", "is empty; leave it out to mean all user tasks");
            }
            Rule rule = reader.apply(part);
            for (Rule other : rules) {
                if (Objects.equals(other.process(), rule.process()) && other.precision() == rule.precision()
                        && (rule.nodes().isEmpty() || !Collections.disjoint(other.nodes(), rule.nodes()))) {
                    throw new Mistake(rule.place() + ": the table at " + other.place()
                            + " is for the same tasks; tell them apart by `process` or `nodes`");
                }
            }
            rules.add(rule);
        }
    }

    private static Rule verdict(Part part) {
        From from = switch (Objects.toString(part.text("from"), "variable")) {
            case "variable" -> From.VARIABLE;
            case "comment_type" -> From.COMMENT_TYPE;
            case "completion" -> From.COMPLETION;
            default -> throw part.wrong("from", "must be \"variable\", \"comment_type\" or \"completion\"");
        };
        switch (from) {
            case VARIABLE -> part.allow("process", "nodes", "from", "variable", "approve", "reject", "words");
            case COMMENT_TYPE -> part.allow("process", "nodes", "from", "approve", "reject", "words");
            case COMPLETION -> part.allow("process", "nodes", "from");
        }
        if (from == From.VARIABLE && part.text("variable") == null) {
            throw part.wrong("variable", "is missing; name the variable that holds the verdict");
        }
        List<Meaning> meanings = new ArrayList<>();
        meanings(part, "approve", from, meanings);
        meanings(part, "reject", from, meanings);
        Part words = part.part("words");
        words.table.keySet().forEach(word -> meanings(words, word, from, meanings));
        if (from != From.COMPLETION && meanings.isEmpty()) {
            throw part.wrong("approve", "is missing; list the values, as in approve = [true] and reject = [false]");
        }
        return new Rule(part.place, part.text("process"), part.texts("nodes"), from, part.text("variable"), meanings);
    }

    private static void meanings(Part part, String word, From from, List<Meaning> meanings) {
        for (Object item : part.list(word)) {
            boolean isPlain = item instanceof Boolean || item instanceof Long
                    || item instanceof Double number && Double.isFinite(number);
            if (!(item instanceof String) && (!isPlain || from == From.COMMENT_TYPE)) {
                throw part.wrong(word, from == From.COMMENT_TYPE ? "must list texts in quotes, as types are texts"
                        : "may list only texts, numbers, true and false");
            }
            JsonNode value = Json.MAPPER.valueToTree(item);
            for (Meaning other : meanings) {
                if (other.fits(value) && !other.word().equals(word)) {
                    throw part.wrong(word, "lists " + value + ", which means " + other.word() + "; keep one of them");
                }
            }
            meanings.add(new Meaning(value, word));
        }
    }

    private static Rule opinion(Part part) {
        part.allow("process", "nodes", "variable", "comment_type");
        String variable = part.text("variable");
        if ((variable == null) == (part.text("comment_type") == null)) {
            throw new Mistake(part.place + ": give either `variable` or `comment_type`");
        }
        return new Rule(part.place, part.text("process"), part.texts("nodes"),
                variable != null ? From.VARIABLE : From.COMMENT_TYPE,
                variable != null ? variable : part.text("comment_type"), List.of());
    }

    private static String place(String file, TomlPosition at) {
        return file + ":" + at.line() + ":" + at.column();
    }
}
