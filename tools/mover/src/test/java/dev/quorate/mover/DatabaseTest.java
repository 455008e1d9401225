package dev.quorate.mover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Odd databases, in a few columns of Flowable's tables. The tests in `engines` have the real ones. */
class DatabaseTest {
    private static final String URL = "jdbc:h2:mem:old;DATABASE_TO_LOWER=TRUE";
    private static final String TABLES = """
            RU_EXECUTION PROC_INST_ID_ PARENT_ID_ SUPER_EXEC_ PROC_DEF_ID_ ACT_ID_ START_ACT_ID_ IS_MI_ROOT_
            RE_PROCDEF KEY_ VERSION_ DEPLOYMENT_ID_ RESOURCE_NAME_
            GE_BYTEARRAY NAME_ DEPLOYMENT_ID_ BYTES_
            RE_DEPLOYMENT DEPLOY_TIME_
            RU_TASK PROC_INST_ID_ EXECUTION_ID_ ASSIGNEE_ NAME_
            RU_VARIABLE PROC_INST_ID_ EXECUTION_ID_ NAME_ TYPE_ LONG_
            HI_PROCINST PROC_DEF_ID_ START_TIME_ END_TIME_ SUPER_PROCESS_INSTANCE_ID_
            HI_ACTINST PROC_INST_ID_ EXECUTION_ID_ ACT_ID_ TASK_ID_ ASSIGNEE_ START_TIME_ END_TIME_
            HI_TASKINST PROC_INST_ID_ END_TIME_
            HI_VARINST PROC_INST_ID_ LAST_UPDATED_TIME_
            HI_COMMENT
            HI_DETAIL
            HI_ATTACHMENT
            GE_PROPERTY
            RU_IDENTITYLINK
            RU_EVENT_SUBSCR
            RU_JOB
            RU_TIMER_JOB
            RU_SUSPENDED_JOB
            RU_DEADLETTER_JOB
            """;
    private static final String ROWS = """
            RE_PROCDEF (ID_, KEY_, VERSION_, DEPLOYMENT_ID_, RESOURCE_NAME_) values ('p:1', 'p', 1, 'd', 'p.bpmn')
            HI_PROCINST (ID_, PROC_DEF_ID_, START_TIME_) values ('1', 'p:1', '2026-01-01 10:00:00')
            RU_EXECUTION (ID_, PROC_INST_ID_, PARENT_ID_, PROC_DEF_ID_, ACT_ID_) values \
            ('1', '1', null, 'p:1', null), ('2', '1', '1', 'p:1', 'b')
            HI_ACTINST (ID_, PROC_INST_ID_, EXECUTION_ID_, ACT_ID_, TASK_ID_, ASSIGNEE_, START_TIME_, END_TIME_) \
            values ('10', '1', '2', 'a', '11', 'bob', '2026-01-01 10:00:00', '2026-01-01 11:00:00'), \
            ('9', '1', '2', 's', null, null, '2026-01-01 10:00:00', '2026-01-01 10:00:00'), \
            ('12', '1', '2', 'b', '13', 'eve', '2026-01-01 11:00:00', null)
            RU_TASK (ID_, PROC_INST_ID_, EXECUTION_ID_, ASSIGNEE_) values ('13', '1', '2', 'eve')
            RU_VARIABLE (ID_, PROC_INST_ID_, EXECUTION_ID_, NAME_, TYPE_, LONG_) values \
            ('20', '1', '1', 'ok', 'boolean', 1)
            HI_VARINST (ID_, PROC_INST_ID_, LAST_UPDATED_TIME_) values ('20', '1', '2026-01-01 11:00:00')
            """;
    private static final String FILE = """
            <?xml version="1.0" encoding="GBK"?>
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"><process id="p" name="请假">
            <startEvent id="s"/><userTask id="a"/><userTask id="b"/></process></definitions>""";
    private static final String VERDICT = "[[verdict]]\nvariable = 'ok'\napprove = [true]\n";

    @TempDir
    Path folder;
    private Connection owner;
    private final StringWriter said = new StringWriter();

    @BeforeEach
    void fill() throws Exception {
        owner = DriverManager.getConnection(URL, "sa", "");
        sql("create schema flow; create user reader password 'secret'; grant select on schema flow to reader");
        for (String table : TABLES.lines().toList()) {
            sql("create table flow.x_ACT_" + table.split(" ")[0] + " (ID_ varchar primary key, REV_ int, "
                    + "TENANT_ID_ varchar" + table.replaceFirst("\\S+", "").replaceAll(" (\\S+)", ", $1 varchar")
                            .replace("TIME_ varchar", "TIME_ timestamp").replace("BYTES_ varchar", "BYTES_ blob")
                            .replaceAll("(VERSION_|LONG_) varchar", "$1 bigint") + ")");
        }
        for (String row : ROWS.lines().toList()) {
            sql("insert into flow.x_ACT_" + row);
        }
        try (PreparedStatement insert = owner.prepareStatement("insert into flow.x_ACT_GE_BYTEARRAY "
                + "(ID_, NAME_, DEPLOYMENT_ID_, BYTES_) values ('f', 'p.bpmn', 'd', ?)")) {
            insert.setBytes(1, FILE.getBytes("GBK"));
            insert.execute();
        }
        Files.writeString(folder.resolve("password"), "secret\r\n");
    }

    @AfterEach
    void drop() throws SQLException {
        owner.close();
    }

    @Test
    void aUserWithSelectReadsPrefixedTablesInAnotherSchemaAndCase() throws Exception {
        assertEquals(Main.WHOLE, move(VERDICT), said.toString());
        assertTrue(line("file").path("text").asString().matches("(?s).*encoding=\"UTF-8\".*请假.*"));
        JsonNode instance = line("instance");
        assertEquals(List.of("s", "a"), instance.path("past").findValuesAsString("node"));
        assertEquals("{\"assignee\":\"bob\",\"decision\":\"approve\"}", instance.at("/past/1/task").toString());
        assertEquals("eve", instance.at("/open/0/task/assignee").asString());
        try (var files = Files.list(folder)) {
            assertEquals(4, files.count(), "no scratch file stays");
        }
    }

    @Test
    void aValueThatWasWrittenAtAnotherTimeOrIsNotListedIsNoVerdict() throws Exception {
        move(VERDICT.replace("true", "'yes'"));
        assertFalse(line("instance").toString().contains("decision"));
        assertTrue(said.toString().contains("verdict-not-listed (1)"), said.toString());
        for (String time : List.of("10:30:00", "11:30:00")) {
            sql("update flow.x_ACT_HI_VARINST set LAST_UPDATED_TIME_ = '2026-01-01 " + time + "'");
            move(VERDICT);
            assertFalse(line("instance").toString().contains("decision"));
        }
    }

    @Test
    void aRunningInstanceLosesAVariableOnlyIfTheMappingSaysSo() throws Exception {
        sql("update flow.x_ACT_RU_VARIABLE set TYPE_ = 'jpa-entity', NAME_ = 'order' || char(27)");
        assertEquals(Main.INCOMPLETE, move(""));
        assertEquals(0, line("end").path("instances").asInt());
        assertTrue(Files.readString(folder.resolve("report")).contains("\"variable-needed\",\"left_out\":\"1\""));
        assertTrue(said.toString().contains("order\\u001b: it refers"), said.toString());
        assertEquals(Main.WHOLE, move("leave_out = [\"order\\u001b\"]"));
        assertTrue(said.toString().contains("variable-left-out (1)"));
    }

    @Test
    void whatIsUnclearIsRefusedWithAHint() throws Exception {
        refused(run("--url", URL), "try --schema flow --table-prefix x_");
        refused(run("--url", URL + ";PASSWORD=secret"), "MOVER_PASSWORD");
        refused(run("--url", "jdbc:other:x"), "--driver");
        refused(move(VERDICT + "nodes = ['s']"), "mapping:1:1: there is no user task s; there are: a, b");
        refused(move(VERDICT + "process = 'q'"), "there is no process q; there are: p");
        sql("insert into flow.x_ACT_HI_PROCINST (ID_, TENANT_ID_) values ('30', 'acme')");
        refused(move(""), "are '', 'acme'; choose one with --tenant");
        assertEquals(Main.WHOLE, move("", "--tenant", ""));
        assertEquals(1, line("end").path("instances").asInt());
    }

    @Test
    void aMissingDatabaseIsNotMade() {
        assertEquals(Main.FAILED, run("--url", "jdbc:h2:" + folder.resolve("typo")));
        assertFalse(Files.exists(folder.resolve("typo.mv.db")));
    }

    @Test
    void allQueriesSeeOneMoment() throws Exception {
        Options options = new Options();
        options.url = URL;
        options.user = "sa";
        options.tablePrefix = "flow.x_";
        try (Connection connection = Connections.open(options); Scratch scratch = new Scratch(folder)) {
            Database database = new Database(connection, scratch, options);
            assertEquals(2, database.count("ACT_RU_EXECUTION", "1 = 1"));
            sql("delete from flow.x_ACT_RU_TASK");
            assertEquals(1, database.count("ACT_RU_TASK", "1 = 1"));
            database.lookAgain();
            assertEquals(0, database.count("ACT_RU_TASK", "1 = 1"));
        }
    }

    @Test
    void aTimeOfTheDoubledHourFollowsWhatCameBefore() {
        TimeZone usual = TimeZone.getDefault();
        try {
            TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
            Instant early = Instant.parse("2026-10-25T00:10:00Z");
            Instant late = early.plusSeconds(3600);
            assertEquals(late, Times.notBefore(early, Instant.parse("2026-10-25T00:50:00Z")));
            assertEquals(early, Times.notBefore(late, Instant.parse("2026-10-25T00:05:00Z")));
        } finally {
            TimeZone.setDefault(usual);
        }
    }

    private void refused(int code, String hint) {
        assertEquals(Main.WRONG_USE, code, said.toString());
        assertTrue(said.toString().contains(hint), said.toString());
        assertFalse(Files.exists(folder.resolve("out")));
    }

    private int move(String mapping, String... more) throws Exception {
        List<String> flags = new ArrayList<>(List.of("--url", URL, "--schema", "FLOW", "--table-prefix", "X_",
                "--mapping", Files.writeString(folder.resolve("mapping"), mapping).toString(),
                "--report", folder.resolve("report").toString()));
        flags.addAll(List.of(more));
        return run(flags.toArray(String[]::new));
    }

    private int run(String... more) {
        List<String> flags = new ArrayList<>(List.of("--source", "old", "--user", "reader",
                "--password-file", folder.resolve("password").toString(), "--out", folder.resolve("out").toString()));
        flags.addAll(List.of(more));
        said.getBuffer().setLength(0);
        return Main.run(new PrintWriter(said), new PrintWriter(said), flags.toArray(String[]::new));
    }

    private JsonNode line(String type) throws Exception {
        return Json.MAPPER.readTree(Files.readAllLines(folder.resolve("out")).stream()
                .filter(it -> it.startsWith("{\"type\":\"" + type + "\"")).findFirst().orElseThrow());
    }

    private void sql(String text) throws SQLException {
        try (Statement statement = owner.createStatement()) {
            statement.execute(text);
        }
    }
}
