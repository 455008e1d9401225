package moving;

import java.util.Map;
import moving.Standing.Item;

/**
 * What somebody does, in the old engine and in Quorate alike.
 *
 * @param item what it is done to, as the old engine has it; null for the whole instance
 * @param to the person or node that it leads to
 */
record Command(Verb verb, Item item, String person, String to, Map<String, Object> variables, String opinion) {
    enum Verb {
        COMPLETE, CLAIM, UNCLAIM, TRANSFER, DELEGATE, RESOLVE, RETURN, WORK, FAIL, REPAIR, SEND, SUSPEND, RESUME, DELETE
    }

    Command(Verb verb, Item item, String person, String to) {
        this(verb, item, person, to, Map.of(), null);
    }

    Command(Verb verb, Item item) {
        this(verb, item, null, null);
    }

    @Override
    public String toString() {
        return verb + (item == null ? "" : " " + item.node()) + (person == null ? "" : " by " + person)
                + (to == null ? "" : " to " + to) + (variables.isEmpty() ? "" : " " + variables);
    }
}
