package dev.quorate.client;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A client of a cluster. Threads may share it, and it needs no closing.
 *
 * <pre>{@code
 * Quorate quorate = Quorate.connect("http://127.0.0.1:7400");
 * quorate.startInstance("expense").businessKey("trip-17").variables(Map.of("amount", 1200)).send();
 * for (Api.Task task : quorate.listInbox().user("mia")) {
 *     quorate.completeTask(task.key()).operator("mia").decision("approve").send();
 * }
 * }</pre>
 */
public final class Quorate extends Operations {
    private final Caller caller;

    private Quorate(Caller caller) {
        this.caller = caller;
    }

    /** A client for these nodes, without credentials. They need not run yet. */
    public static Quorate connect(String... addresses) {
        return builder().addresses(addresses).build();
    }

    /** Begins a client with credentials or other settings. */
    public static Builder builder() {
        return new Builder();
    }

    @Override
    Caller caller() {
        return caller;
    }

    /**
     * A client that names this person as the operator, user or initiator wherever a request names nobody. Without
     * groups, those of the directory count.
     */
    public Quorate actingFor(String user, String... groups) {
        if (user == null || user.isEmpty()) {
            throw new IllegalArgumentException("name the person to act for");
        }
        Api.Operator person = Api.Operator.builder().user(user).groups(List.of(groups)).build();
        return new Quorate(new Caller(caller.transport(), caller.callTimeout(), person));
    }

    /** A client whose calls may take this long with all their repeats. It shares the connections. */
    public Quorate withCallTimeout(Duration timeout) {
        return new Quorate(new Caller(caller.transport(), Threads.positive(timeout, "callTimeout"), caller.person()));
    }

    /** Deploys these files together, or none of them. */
    public Api.DeployReply deploy(Path... files) {
        Map<String, byte[]> contents = new LinkedHashMap<>();
        for (Path file : files) {
            if (contents.put(file.getFileName().toString(), read(file)) != null) {
                throw new IllegalArgumentException("two files have the name " + file.getFileName());
            }
        }
        return deploy(contents);
    }

    /** Does the same for files in memory, by name. Each keeps the encoding that it declares. */
    public Api.DeployReply deploy(Map<String, byte[]> files) {
        return deployment(files).send();
    }

    /** The same request, not yet sent, such as for a dry run. */
    public Requests.Deploy deployment(Map<String, byte[]> files) {
        String boundary = UUID.randomUUID().toString();
        ByteArrayOutputStream form = new ByteArrayOutputStream();
        files.forEach((name, content) -> {
            String head = "--%s\r\nContent-Disposition: form-data; name=\"files\"; filename=\"%s\"\r\n\r\n"
                    .formatted(boundary, name.replaceAll("[\"\\\\\\p{Cntrl}]", "_"));
            form.writeBytes(head.getBytes(StandardCharsets.UTF_8));
            form.writeBytes(content);
            form.writeBytes("\r\n".getBytes(StandardCharsets.UTF_8));
        });
        form.writeBytes(("--" + boundary + "--\r\n").getBytes(StandardCharsets.UTF_8));
        return deploy().content(form.toByteArray(), "multipart/form-data; boundary=" + boundary);
    }

    /** Does the same for texts. */
    public Api.DeployReply deploy(List<Api.Resource> files) {
        return deploy().resources(files).send();
    }

    /** Stores a file. Comments and variables name it by the reference in the reply. */
    public Api.StoredFile putFile(byte[] content) {
        return putFile().content(content, "application/octet-stream").send();
    }

    /** Stores a file from the disk. */
    public Api.StoredFile putFile(Path file) {
        return putFile(read(file));
    }

    /** All that has happened to an instance, oldest first. It reads the pages as needed. */
    public Stream<Api.TraceEntry> trace(String instanceKey) {
        return Stream.iterate(getTrace(instanceKey).send(), Objects::nonNull, page -> {
            List<Api.TraceEntry> entries = page.entries();
            return !page.truncated() || entries.isEmpty() ? null
                    : getTrace(instanceKey).afterSequence(entries.getLast().sequence()).send();
        }).flatMap(page -> page.entries().stream());
    }

    /** The audit log after the entry with this number; 0 is the beginning. It reads the pages as needed. */
    public Stream<Api.AuditEntry> audit(long after) {
        return Stream.iterate(readAudit().after(after).send().entries(), page -> !page.isEmpty(),
                page -> readAudit().after(page.getLast().number()).send().entries()).flatMap(List::stream);
    }

    /**
     * Says what to take over after a refusal such as {@code NODE_MISMATCH}. It only reads. The refused command is
     * never sent again, because somebody else may have done that work, and the next task is another decision.
     *
     * @throws RefusedException this refusal, if its repair is not {@link Repair#ADOPT}
     */
    public Adoption repair(RefusedException refusal) {
        if (refusal.repair() != Repair.ADOPT || refusal.standing() == null) {
            throw refusal;
        }
        return new Adoption(false, refusal.standing(), List.of());
    }

    /** Compares what the application knows with the engine's present state. It changes nothing on either side. */
    public Adoption reconcile(Known known) {
        Requests.GetInstance get = getInstance(known.instanceKey());
        Api.Standing standing = (known.version() > 0 ? get.knownVersion(known.version()) : get).send().standing();
        List<Api.Divergence> divergences = known.variables().isEmpty() ? List.of()
                : checkRoute(known.instanceKey()).variables(known.variables()).send().divergences();
        boolean agrees = Set.copyOf(known.nodes()).equals(Set.copyOf(Adoption.nodesOf(standing)))
                && Objects.equals(known.outcome(), standing.outcome() == null ? null : standing.outcome().code());
        return new Adoption(agrees, standing, divergences);
    }

    /** Begins a worker for the jobs of this type. */
    public Worker.Builder worker(String jobType) {
        return new Worker.Builder(this, jobType);
    }

    /** Begins a reader of the feed of all partitions. */
    public Feed.Builder feed() {
        return new Feed.Builder(this);
    }

    private static byte[] read(Path file) {
        try {
            if (Files.size(file) > Transport.REPLY_BYTES_MAX) {
                throw new IllegalArgumentException(file + " has more than " + Transport.REPLY_BYTES_MAX + " bytes");
            }
            return Files.readAllBytes(file);
        } catch (IOException error) {
            throw new UncheckedIOException("can't read " + file, error);
        }
    }

    /** The settings of a client. Wrong ones throw {@code IllegalArgumentException}. */
    public static final class Builder {
        private static final int ADDRESSES_MAX = 64;

        private List<String> addresses = List.of();
        private Supplier<String> tokens;
        private String user;
        private String password;
        private String tenant;
        private SSLContext tls;
        private Duration callTimeout = Duration.ofSeconds(10);
        private Duration attemptTimeout = Duration.ofSeconds(3);
        private Duration connectTimeout = Duration.ofSeconds(2);

        private Builder() {}

        /** The nodes, as {@code host:port} or as URLs. Behind a proxy, a URL may have a path. */
        public Builder addresses(String... values) {
            return addresses(List.of(values));
        }

        /** The same from a list. Each text may also name several nodes, with commas between them. */
        public Builder addresses(List<String> values) {
            addresses = values.stream().flatMap(it -> Stream.of(it.split(","))).map(Builder::address).toList();
            return this;
        }

        /** A token of the server or of its identity provider. */
        public Builder token(String token) {
            return token(() -> token);
        }

        /** Tokens that change. The supplier is asked before each attempt, so it should keep its token. */
        public Builder token(Supplier<String> supplier) {
            tokens = Objects.requireNonNull(supplier);
            return this;
        }

        /** A local user. The client signs in at its first call, and again when the session has ended. */
        public Builder password(String name, String secret) {
            user = Objects.requireNonNull(name);
            password = Objects.requireNonNull(secret);
            return this;
        }

        /** The tenant of that user. A token names its own. */
        public Builder tenant(String name) {
            tenant = name;
            return this;
        }

        /** Trusts only the authorities in this PEM file. */
        public Builder authority(Path pem) {
            try (InputStream file = Files.newInputStream(pem)) {
                KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
                store.load(null, null);
                for (Certificate it : CertificateFactory.getInstance("X.509").generateCertificates(file)) {
                    store.setCertificateEntry("authority-" + store.size(), it);
                }
                if (store.size() == 0) {
                    throw new EOFException("it has none");
                }
                TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
                trust.init(store);
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(null, trust.getTrustManagers(), null);
                return sslContext(context);
            } catch (IOException | GeneralSecurityException error) {
                throw new IllegalArgumentException(pem + " is no readable file with certificates in PEM", error);
            }
        }

        /** All settings of TLS, for example with a client certificate. */
        public Builder sslContext(SSLContext context) {
            tls = context;
            return this;
        }

        /** How long a call may take with all its repeats; 10 seconds by default. */
        public Builder callTimeout(Duration timeout) {
            callTimeout = Threads.positive(timeout, "callTimeout");
            return this;
        }

        /** How long one node may take before the next is tried; 3 seconds by default. */
        public Builder attemptTimeout(Duration timeout) {
            attemptTimeout = Threads.positive(timeout, "attemptTimeout");
            return this;
        }

        /** How long opening a connection may take; 2 seconds by default. */
        public Builder connectTimeout(Duration timeout) {
            connectTimeout = Threads.positive(timeout, "connectTimeout");
            return this;
        }

        /** Creates the client. It opens no connection yet. */
        public Quorate build() {
            require(!addresses.isEmpty() && addresses.size() <= ADDRESSES_MAX,
                    "give between 1 and " + ADDRESSES_MAX + " addresses");
            require(tokens == null || user == null, "give a token or a password, not both");
            require(tenant == null || user != null, "a tenant needs a password; a token names its own tenant");
            require(tls == null || addresses.stream().allMatch(it -> it.startsWith("https://")),
                    "an authority is given, but an address has no TLS; begin it with https://");
            HttpClient.Builder http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1)
                    .connectTimeout(connectTimeout);
            if (tls != null) {
                http.sslContext(tls);
            }
            Credentials credentials = new Credentials(tokens, tenant == null ? user : tenant + "/" + user, password);
            Transport transport = new Transport(http.build(), addresses, credentials, attemptTimeout);
            return new Quorate(new Caller(transport, callTimeout, null));
        }

        private static String address(String given) {
            String text = given.contains("://") ? given.strip() : "http://" + given.strip();
            require(!text.contains("@"), "an address can't have credentials; give a token or a password");
            URI uri = URI.create(text);
            require(text.matches("https?://[^?#]+") && uri.getHost() != null && uri.getPort() <= 0xffff,
                    given + " is no address; write it like http://127.0.0.1:7400");
            return text.replaceAll("/+$", "");
        }

        private static void require(boolean holds, String otherwise) {
            if (!holds) {
                throw new IllegalArgumentException(otherwise);
            }
        }
    }
}
