package dev.quorate.spring;

import dev.quorate.client.Api;
import dev.quorate.client.Quorate;
import dev.quorate.client.QuorateException;
import dev.quorate.client.RefusedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.ResourcePatternResolver;

/** The application's own BPMN, DMN and form files. They are deployed together, so that all or none count. */
public final class ModelFiles {
    private static final Log LOG = LogFactory.getLog(ModelFiles.class);
    private static final Pattern NAME = Pattern.compile("(?i).*\\.(bpmn|bpmn20\\.xml|dmn|dmn11\\.xml|form)");
    private static final String BEAN_CALL = "bean-call-becomes-job";
    private static final String BYTE_ORDER_MARK = Character.toString(0xfeff);
    /** Most earlier versions that a file is compared with. */
    private static final int VERSIONS_MAX = 20;

    private final Map<String, byte[]> contents = new TreeMap<>();

    private ModelFiles() {}

    /**
     * Reads the files that match the patterns.
     *
     * @throws SetupException if one can't be read, or a pattern other than the default matches none
     */
    public static ModelFiles find(ResourcePatternResolver resolver, List<String> patterns) {
        var files = new ModelFiles();
        for (String pattern : patterns) {
            try {
                boolean found = false;
                for (Resource resource : resolver.getResources(pattern)) {
                    found |= files.add(resource);
                }
                if (!found && !pattern.equals(QuorateProperties.MODELS)) {
                    throw new SetupException(
                            "No model matches " + pattern + ".",
                            "Mend quorate.models. Names end in .bpmn, .bpmn20.xml, .dmn, .dmn11.xml or .form.");
                }
            } catch (IOException error) {
                throw new SetupException("Can't read " + pattern + ": " + error, "Mend quorate.models.", error);
            }
        }
        return files;
    }

    private boolean add(Resource resource) throws IOException {
        String name = resource.getFilename();
        if (name == null || !NAME.matcher(name).matches() || !resource.isReadable()) {
            return false;
        }
        byte[] content = resource.getContentAsByteArray();
        if (!Arrays.equals(content, contents.computeIfAbsent(name, absent -> content))) {
            contents.put(resource.getURL().getPath(), content);
        }
        return true;
    }

    /** The endpoints that the files name. */
    public Set<String> endpoints() {
        Set<String> names = new LinkedHashSet<>();
        contents.values().forEach(it -> names.addAll(Outline.endpoints(it)));
        return names;
    }

    /** Deploys the files, and returns the job types of the Java code that they name. */
    Set<String> deploy(Quorate quorate) {
        Set<String> jobTypes = new LinkedHashSet<>();
        if (contents.isEmpty()) {
            LOG.info("No models to deploy. Put them into processes/ on the class path, or set quorate.models");
            return jobTypes;
        }
        Api.DeployReply plan = ask(() -> quorate.deployment(contents).dryRun(true).send());
        plan.definitions().stream()
                .flatMap(it -> it.notices().stream())
                .filter(it -> it.rule().equals(BEAN_CALL))
                .forEach(it -> jobTypes.addAll(it.names()));
        Map<String, byte[]> current = new TreeMap<>(contents);
        current.keySet().removeAll(ask(() -> replaced(quorate, plan)));
        if (!current.isEmpty()) {
            ask(() -> quorate.deploy(current)).definitions().forEach(ModelFiles::log);
        }
        contents.forEach((name, content) -> {
            if (!name.toLowerCase(Locale.ROOT).endsWith(".form")) {
                jobTypes.addAll(Outline.of(content).jobTypes());
            }
        });
        return jobTypes;
    }

    private static void log(Api.DeployedDefinition definition) {
        LOG.info(definition.resource() + ": " + definition.key() + " has version " + definition.version());
        definition.notices().stream()
                .filter(it -> definition.created() && !it.rule().equals(BEAN_CALL))
                .forEach(it -> LOG.info(describe(it)));
    }

    /** The files that a newer version has replaced. An old copy that restarts must not bring their rules back. */
    private Set<String> replaced(Quorate quorate, Api.DeployReply plan) {
        Set<String> files = new LinkedHashSet<>();
        for (var it : plan.definitions()) {
            IntFunction<String> xml = version -> quorate.getDefinition(it.key()).version(version).send().xml();
            if (it.created() && !files.contains(it.resource()) && isReplaced(it.resource(), it.version() - 1, xml)) {
                files.add(it.resource());
            }
        }
        for (var it : plan.decisions()) {
            IntFunction<String> xml = version -> quorate.getDecision(it.id()).version(version).send().xml();
            if (it.created() && !files.contains(it.resource()) && isReplaced(it.resource(), it.version() - 1, xml)) {
                files.add(it.resource());
            }
        }
        return files;
    }

    private boolean isReplaced(String file, int newest, IntFunction<String> xml) {
        if (!contents.containsKey(file)) {
            return false;
        }
        String own = new String(contents.get(file), StandardCharsets.UTF_8).replace(BYTE_ORDER_MARK, "");
        for (int version = newest; version > Math.max(0, newest - VERSIONS_MAX); version--) {
            try {
                if (own.equals(xml.apply(version).replace(BYTE_ORDER_MARK, ""))) {
                    if (version < newest) {
                        LOG.warn(file + " is not deployed: it is version " + version + ", and " + newest + " has"
                                + " replaced it. To go back to it, change a comment in it, or use `quorate deploy`");
                    }
                    return version < newest;
                }
            } catch (RefusedException refusal) {
                LOG.warn("Can't tell whether " + file + " is an old version: " + refusal.getMessage());
                return false;
            }
        }
        return false;
    }

    private static <T> T ask(Supplier<T> call) {
        try {
            return call.get();
        } catch (RefusedException refusal) {
            String findings = refusal.problem().findings().stream()
                    .filter(it -> it.severity().equals("error"))
                    .map(it -> "\n" + describe(it))
                    .collect(Collectors.joining());
            String problem = findings.isEmpty() ? " " + refusal.getMessage() : findings;
            String hint = findings.isEmpty() ? "Check the sign-in and its right deploy." : "Follow the hints.";
            throw new SetupException("Quorate refused the models:" + problem, hint, refusal);
        } catch (QuorateException error) {
            throw new SetupException(
                    "The deployment of the models got no answer: " + error.getMessage(),
                    "Start Quorate, such as with `quorate dev`, or mend quorate.addresses.",
                    error);
        }
    }

    private static String describe(Api.Finding it) {
        return "%s:%d:%d: %s: %s\n  hint: %s"
                .formatted(it.resource(), it.line(), it.column(), it.rule(), it.message(), it.hint());
    }
}
