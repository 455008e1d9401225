package dev.quorate.mover;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** The engines whose tables can be read. */
enum Engine {
    FLOWABLE("Flowable"), ACTIVITI("Activiti"), CAMUNDA("Camunda 7");

    private static final List<String> TABLES = List.of("ACT_GE_PROPERTY", "ACT_GE_BYTEARRAY", "ACT_RE_DEPLOYMENT",
            "ACT_RE_PROCDEF", "ACT_RU_TASK", "ACT_RU_VARIABLE", "ACT_RU_IDENTITYLINK", "ACT_RU_EVENT_SUBSCR",
            "ACT_RU_JOB");
    private static final List<String> HISTORY = List.of("ACT_HI_PROCINST", "ACT_HI_ACTINST", "ACT_HI_TASKINST",
            "ACT_HI_VARINST", "ACT_HI_DETAIL", "ACT_HI_COMMENT", "ACT_HI_ATTACHMENT");

    final String title;

    Engine(String title) {
        this.title = title;
    }

    /** Tells the engine by its columns, and makes sure that none of its tables is hidden from this user. */
    static Engine of(Database database) throws SQLException {
        Engine engine;
        if (database.has("ACT_RU_EXECUTION", "ACT_INST_ID_")) {
            engine = CAMUNDA;
        } else if (database.has("ACT_RU_EXECUTION", "IS_MI_ROOT_")) {
            engine = database.has("ACT_RU_EXECUTION", "START_ACT_ID_") ? FLOWABLE : ACTIVITI;
        } else {
            throw new Mistake("these are the tables of Activiti 5 or Flowable 5, which can't be read; "
                    + "the mover knows Flowable 6 and 7, Activiti 6 and Camunda 7");
        }
        List<String> missing = new ArrayList<>(TABLES);
        missing.addAll(engine == CAMUNDA ? List.of("ACT_RU_EXT_TASK", "ACT_RU_INCIDENT")
                : List.of("ACT_RU_TIMER_JOB", "ACT_RU_SUSPENDED_JOB", "ACT_RU_DEADLETTER_JOB"));
        if (HISTORY.stream().anyMatch(database::has)) {
            missing.addAll(HISTORY);
        }
        missing.removeIf(database::has);
        if (!missing.isEmpty()) {
            throw new Mistake("tables of " + engine.title + " are missing: " + String.join(", ", missing)
                    + "; grant the user SELECT on all tables of the engine");
        }
        if (database.count("ACT_RU_HISTORY_JOB", "1 = 1") > 0) {
            throw new Mistake("the history is behind, since ACT_RU_HISTORY_JOB has rows; "
                    + "let the old engine work them off, and then stop it");
        }
        return engine;
    }
}
