package dev.quorate.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Stops the start of an application whose models, settings or annotations can't work. */
public final class SetupException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String problem;
    private final String hint;

    SetupException(String problem, String hint) {
        this(problem, hint, null);
    }

    SetupException(String problem, String hint, Throwable cause) {
        super(problem + "\n" + hint, cause);
        this.problem = problem;
        this.hint = hint;
    }

    /** Lets Spring Boot print the problem in place of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<SetupException> {
        @Override
        protected FailureAnalysis analyze(Throwable root, SetupException cause) {
            return new FailureAnalysis(cause.problem, cause.hint, cause);
        }
    }
}
