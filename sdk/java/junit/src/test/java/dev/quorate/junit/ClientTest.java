package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.client.Adoption;
import dev.quorate.client.Api;
import dev.quorate.client.Feed;
import dev.quorate.client.Known;
import dev.quorate.client.OutcomeUnknownException;
import dev.quorate.client.PositionStore;
import dev.quorate.client.Quorate;
import dev.quorate.client.RefusedException;
import dev.quorate.client.Repair;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@QuorateTest(deploy = "models.bpmn")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientTest {
    private final DevServer server;
    private final Quorate quorate;

    ClientTest(DevServer server, Quorate quorate) {
        this.server = server;
        this.quorate = quorate;
    }

    @Test
    void aLostReplyIsAskedForUnderTheSameId() throws IOException {
        try (Proxy proxy = new Proxy(server.address())) {
            Quorate client = Quorate.builder().addresses(proxy.address()).callTimeout(Waiting.PATIENCE).build();
            proxy.faults.addAll(List.of(0, 502, 429));
            client.startInstance("review").initiator("lost").send();
            assertTrue(proxy.bodies.size() >= 4);
            assertEquals(1, Set.copyOf(proxy.bodies).size());
            assertEquals(1, quorate.listInitiated().user("lost").stream().count());
        }
    }

    @Test
    void anUnknownOutcomeIsNoRefusalAndKeepsItsId() throws IOException {
        try (Proxy proxy = new Proxy(server.address())) {
            Quorate client = Quorate.builder().addresses(proxy.address()).callTimeout(Waiting.PATIENCE).build();
            var start = client.startInstance("review").initiator("unknown");
            proxy.faults.addAll(List.of(0, 403));
            OutcomeUnknownException unknown = assertThrows(OutcomeUnknownException.class, start::send);
            assertEquals(Repair.REPEAT, unknown.repair());
            String key = start.send().instanceKey();
            assertEquals(key, start.requestId(unknown.requestId()).send().instanceKey());
            assertEquals(1, quorate.listInitiated().user("unknown").stream().count());
            assertNotEquals(key, start.requestId(null).send().instanceKey());

            proxy.losesAll = true;
            var hurried = client.withCallTimeout(Duration.ofMillis(100)).startInstance("review");
            assertEquals("UNAVAILABLE", assertThrows(OutcomeUnknownException.class, hurried::send).code());
        }
    }

    @Test
    void repairSaysWhatToAdoptAndDecidesNothing() {
        Api.CommandReply started = quorate.startInstance("review").send();
        String key = started.instanceKey();
        Known known = Known.at(key, started.standing().version(), "first");
        assertTrue(quorate.reconcile(known).agrees(), "the timer only watches");
        var approve = quorate.actingFor("mia").completeTaskByNode(key, "first").decision("approve");
        approve.send();
        RefusedException refusal = assertThrows(RefusedException.NodeMismatch.class, approve::send);
        assertEquals(List.of("second"), quorate.repair(refusal).nodes());
        Adoption adoption = quorate.reconcile(new Known(key, known.version(), known.nodes(), null, Map.of("a", 1)));
        assertFalse(adoption.agrees());
        assertEquals("mia", adoption.decisions().get(0).operator());
        server.assertThat(key).isWaitingAt("second").hasPassed("first").hasTaskFor("max");

        var stranger = quorate.completeTaskByNode(key, "second").operator("eve").decision("approve");
        RefusedException forbidden = assertThrows(RefusedException.NotAuthorized.class, stranger::send);
        assertThrows(RefusedException.NotAuthorized.class, () -> quorate.repair(forbidden));
    }

    @Test
    void listsGoOnOverPagesAndTextStaysText() {
        String odd = "a/b?c=d&e+f #%2F 差旅";
        Set<String> keys = IntStream.range(0, 5).mapToObj(it -> quorate.actingFor(odd).startInstance("review")
                .businessKey(odd + it).send().instanceKey()).collect(Collectors.toSet());
        var list = quorate.actingFor(odd).listInitiated().pageSize(2);
        assertTrue(list.pages().count() >= 3);
        assertEquals(keys, list.stream().map(Api.InstanceSummary::key).collect(Collectors.toSet()));
        assertEquals("DEFINITION_NOT_FOUND",
                assertThrows(RefusedException.NotFound.class, quorate.getDefinition(odd)::send).code());
        assertThrows(IllegalArgumentException.class, () -> quorate.getDefinition(".."));
    }

    @Test
    void filesGoUpAndComeDown(@TempDir Path folder) throws IOException {
        byte[] content = new byte[300_000];
        new Random(1).nextBytes(content);
        Api.StoredFile stored = quorate.putFile(content);
        assertArrayEquals(content, quorate.getFile(stored.digest()).bytes());

        quorate.startInstance("review").businessKey("exported").send();
        Path export = folder.resolve("all.csv");
        quorate.exportInstances("review").format("csv").saveTo(export);
        assertThrows(RefusedException.NotFound.class, () -> quorate.exportInstances("none").saveTo(export));
        assertTrue(Files.readString(export).contains("exported"));

        byte[] people = "id,name\nzoe,Zoe\n".getBytes(StandardCharsets.UTF_8);
        quorate.importDirectory().content(people, "text/csv").send();
        quorate.importDirectory().people(Api.Person.builder().id("yan").name("Yan").build()).send();
        assertEquals(List.of("Yan", "Zoe"),
                quorate.listDirectory().pageSize(1).people().map(Api.Person::name).toList());

        Path archive = folder.resolve("all.zip");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(archive));
                InputStream model = getClass().getResourceAsStream("/models.bpmn")) {
            zip.putNextEntry(new ZipEntry("models.bpmn"));
            model.transferTo(zip);
        }
        assertEquals(2, quorate.deploy(archive).definitions().size());
        Path broken = Files.writeString(folder.resolve("broken.bpmn"), "<definitions");
        String said = assertThrows(RefusedException.Invalid.class, () -> quorate.deploy(broken)).getMessage();
        assertTrue(said.contains("broken.bpmn:1:"), said);
    }

    @Test
    @Timeout(120)
    void changesComeAsAStream() {
        try (Stream<Api.Changes> stream = quorate.watchChanges().stream()) {
            Iterator<Api.Changes> changes = stream.iterator();
            assertFalse(changes.next().missed());
            String key = quorate.startInstance("review").send().instanceKey();
            assertTrue(Stream.generate(changes::next).anyMatch(it -> it.instanceKeys().contains(key)));
        }
    }

    @Test
    void theFeedRepeatsAFailedPageAndGoesOnFromItsFile(@TempDir Path folder) {
        Path file = folder.resolve("positions");
        quorate.feed().positions(PositionStore.inFile(file)).drain(fact -> { });
        List<String> started = new CopyOnWriteArrayList<>();
        AtomicBoolean fails = new AtomicBoolean(true);
        try (Feed feed = quorate.feed().definition("payment").positions(PositionStore.inFile(file)).start(fact -> {
            if (fails.get()) {
                throw new IOException("a failure that the test wants");
            }
            started.add(fact.instanceKey());
        })) {
            String key = quorate.startInstance("payment").send().instanceKey();
            Waiting.until(() -> feed.failure().isPresent());
            fails.set(false);
            Waiting.until(() -> started.contains(key));
        }
        assertEquals(0, quorate.feed().definition("payment").positions(PositionStore.inFile(file)).drain(fact -> { }));
    }

    @Test
    void eachCodeHasTheRepairOfTheReference() throws IOException {
        String page = Files.readString(Path.of(System.getenv().getOrDefault("QUORATE_ROOT", "../../.."),
                "docs/reference/errors.md"));
        var rows = Pattern.compile("`(\\w+)` \\| \\d{3} \\w+ \\| ([a-z ]+) \\|").matcher(page).results().toList();
        assertTrue(rows.size() > 50);
        rows.forEach(it -> assertEquals(it.group(2).replace(' ', '_').toUpperCase(Locale.ROOT),
                Repair.of(it.group(1)).name(), it.group(1)));
    }

    @Test
    void wrongSettingsAreRefused() {
        for (String address : List.of("ftp://a", "http://a:b@c", "http://a?b", "", "a b")) {
            assertThrows(IllegalArgumentException.class, () -> Quorate.connect(address), address);
        }
        assertThrows(IllegalArgumentException.class, Quorate.builder().addresses("a:1").tenant("acme")::build);
    }
}
