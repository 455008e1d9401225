package dev.quorate.mover;

import java.io.OutputStream;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.h2.mvstore.MVMap;
import tools.jackson.databind.node.ObjectNode;

/** Writes the users with their groups. It never reads a password. */
final class People {
    private static final int LINE_PEOPLE_MAX = 1000;

    private People() {
    }

    static void write(OutputStream out, Database database, Scratch scratch, String tenant, Mapping mapping,
            Report report) throws SQLException {
        if (!database.has("ACT_ID_USER") || !database.has("ACT_ID_MEMBERSHIP")) {
            report.add("no-people", null, "there are no tables of users; import your people into the directory");
            return;
        }
        MVMap<String, String> groups = scratch.list("groups");
        database.each("select USER_ID_, GROUP_ID_ from {ACT_ID_MEMBERSHIP}", List.of(),
                row -> Scratch.add(groups, row.text("USER_ID_"), mapping.group(row.text("GROUP_ID_"))));
        String columns = "ID_, FIRST_, LAST_, EMAIL_";
        for (String column : List.of("DISPLAY_NAME_", "TENANT_ID_")) {
            columns += database.has("ACT_ID_USER", column) ? ", " + column : "";
        }
        Set<String> newIds = new HashSet<>(mapping.people.values());
        List<ObjectNode> people = new ArrayList<>();
        database.each("select " + columns + " from {ACT_ID_USER} order by ID_", List.of(), row -> {
            if (newIds.contains(row.id()) && !mapping.people.containsKey(row.id())) {
                throw new Mistake("[people] of the mapping gives somebody the id " + row.id()
                        + ", which another user has; rename that user too");
            }
            if (row.tenant().isEmpty() || row.tenant().equals(tenant)) {
                people.add(Json.object("id", mapping.person(row.id()), "name", name(row), "mail", mail(row, report),
                        "groups", Scratch.find(groups, row.id())));
                report.people++;
            }
            if (people.size() == LINE_PEOPLE_MAX) {
                flush(out, people);
            }
        });
        flush(out, people);
        if (report.people == 0) {
            report.add("no-people", null, "the engine has no users; import your people into the directory");
        }
    }

    private static void flush(OutputStream out, List<ObjectNode> people) {
        if (!people.isEmpty()) {
            Json.line(out, Json.object("type", "directory", "people", people));
            people.clear();
        }
    }

    private static String name(Row user) {
        String name = Stream.of(user.text("FIRST_"), user.text("LAST_")).filter(Objects::nonNull)
                .collect(Collectors.joining(" "));
        return user.text("DISPLAY_NAME_") != null ? user.text("DISPLAY_NAME_") : name.isBlank() ? null : name;
    }

    /** The directory would refuse the whole line for one wrong address. */
    private static String mail(Row user, Report report) {
        String mail = user.text("EMAIL_");
        if (mail != null && !mail.strip().matches("[^@\\s,;<>]+@[^@\\s,;<>]+")) {
            report.add("mail-invalid", user.id(), mail + " is no mail address, and is dropped");
            return null;
        }
        return mail == null ? null : mail.strip();
    }
}
