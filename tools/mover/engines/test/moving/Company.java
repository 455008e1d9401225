package moving;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/** The people of the old engine. Quorate learns of them only from the export. */
final class Company {
    static final List<String> PEOPLE = List.of("ann", "bob", "carol", "dave", "erin", "fay", "10086");
    static final Map<String, List<String>> GROUPS =
            Map.of("finance", List.of("bob", "carol"), "legal", List.of("dave", "erin", "fay"));

    private Company() {}

    /** Who takes over a task of this person. */
    static String deputy(String person) {
        return person + "Deputy";
    }

    /** Who helps with a task of this person. */
    static String aide(String person) {
        return person + "Aide";
    }

    static List<String> everybody() {
        return PEOPLE.stream().flatMap(it -> Stream.of(it, deputy(it), aide(it))).toList();
    }

    static <T> T one(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
