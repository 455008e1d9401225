package dev.quorate.spring;

/** Java code that an imported file names as a class or delegate expression: a service task or any listener. */
@FunctionalInterface
public interface Delegate {
    /**
     * Does the work.
     *
     * @throws Exception a {@code BusinessError} is thrown in the process; anything else fails the attempt
     */
    void execute(Execution execution) throws Exception;
}
