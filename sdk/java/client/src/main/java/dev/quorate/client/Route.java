package dev.quorate.client;

import java.util.Set;

/** What the description of the API says about one operation. */
record Route(String method, String path, Set<Trait> traits) {
    /** The last four say where a request names the person who acts. */
    enum Trait { JSON_BODY, COMMAND, READ_ONLY, SLOW, EXPORT, BY_OPERATOR, BY_USER, BY_INITIATOR, WITH_GROUPS }

    static Route of(String method, String path, Trait... traits) {
        return new Route(method, path, Set.of(traits));
    }

    boolean is(Trait trait) {
        return traits.contains(trait);
    }
}
