package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.client.Answer;
import dev.quorate.client.Event;
import dev.quorate.client.HandlerKit;
import dev.quorate.client.HandlerServer;
import dev.quorate.client.Json;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

class HandlerKitTest {
    private final List<String> acts = new CopyOnWriteArrayList<>();
    private volatile Answer next;

    private Answer act(Event event) {
        acts.add(event.phase() + (event.wasTried() ? " tried" : ""));
        return next;
    }

    private static Event event(String key, String phase) {
        return Event.of(Map.of("event_key", key, "phase", phase));
    }

    @Test
    void aRepeatGetsTheFirstAnswerUntilItIsCancelled() {
        HandlerKit kit = HandlerKit.builder(this::act).unsigned().build();
        next = Answer.block("no");
        assertTrue(kit.answer(event("a", "try")).isBlock());
        next = Answer.warn("much");
        assertEquals(next, kit.answer(event("a", "try")));
        next = null;
        assertEquals(Answer.warn("much"), kit.answer(event("a", "try")));
        kit.answer(event("a", "cancel"));
        kit.answer(event("a", "cancel"));
        assertTrue(kit.answer(event("a", "try")).isBlock());
        kit.answer(event("b", "cancel"));
        assertTrue(kit.answer(event("b", "try")).isBlock());
        assertEquals(List.of("TRY", "TRY", "CANCEL tried", "CANCEL"), acts);
    }

    @Test
    void anAnswerForAnotherPhaseIsNotKept() {
        HandlerKit kit = HandlerKit.builder(this::act).unsigned().build();
        Map.of(Answer.block("no"), "call", Answer.participants(List.of("ann")), "call", Answer.error("NO", "no"), "try")
                .forEach((wrong, phase) -> {
                    next = wrong;
                    assertThrows(IllegalStateException.class, () -> kit.answer(event(phase, phase)));
                });
        next = Answer.result(Map.of("paid", true));
        assertEquals(next, kit.answer(event("call", "call")));
    }

    @Test
    void aRepeatOfADeclinedCallBooksNothing() {
        HandlerKit kit = HandlerKit.builder(this::act).unsigned().build();
        next = Answer.error("NO_STOCK", "none");
        Answer first = kit.answer(event("a", "call"));
        next = null;
        assertEquals(first, kit.answer(event("a", "call")));
        kit.answer(event("a", "cancel"));
        assertEquals(List.of("CALL", "CANCEL"), acts);
    }

    @Test
    void aTryBehindItsConfirmReservesNothing() {
        HandlerKit kit = HandlerKit.builder(this::act).unsigned().build();
        kit.answer(event("a", "confirm"));
        assertEquals(Answer.allow(), kit.answer(event("a", "try")));
        assertEquals(List.of("CONFIRM"), acts);
    }

    @Test
    void itListsOptionsInBothModes() throws IOException {
        HandlerKit.Builder kit = HandlerKit.builder(this::act).unsigned();
        String data = "{\"field\": \"project\", \"values\": [\"p1\"]}";
        Map<String, String> binary = Map.of("ce-type", "quorate.options.list");
        assertEquals(501, status(kit.build(), binary, data));
        kit.options(lookup -> Map.of(lookup.values().get(0), lookup.field()));
        assertEquals(200, status(kit.build(), binary, data));
        byte[] body = ("{\"type\": \"quorate.options.list\", \"data\": " + data + "}").getBytes(StandardCharsets.UTF_8);
        assertEquals(Map.of("options", List.of(Map.of("value", "p1", "label", "project"))),
                Json.parse(kit.build().handle(name -> null, new ByteArrayInputStream(body)).body()));
        assertEquals(500, status(kit.build(), binary, "{}"));
        assertEquals(List.of(), acts);
    }

    @Test
    void twoAtOnceActOnce() throws InterruptedException {
        AtomicReference<Thread> second = new AtomicReference<>();
        HandlerKit kit = HandlerKit.builder(event -> {
            acts.add(event.key());
            if (Thread.currentThread() != second.get()) {
                second.get().start();
                Set<Thread.State> atRest = Set.of(Thread.State.WAITING, Thread.State.TERMINATED);
                Waiting.until(() -> atRest.contains(second.get().getState()));
            }
            return null;
        }).unsigned().build();
        second.set(new Thread(() -> kit.answer(event("a", "call"))));
        kit.answer(event("a", "call"));
        second.get().join();
        assertEquals(List.of("a"), acts);
    }

    @Test
    void onlyAFreshSignatureOfThisBodyPasses() throws Exception {
        HandlerKit kit = HandlerKit.builder(this::act).secret("old").secret("whsec_a2V5cw==").build();
        String body = "{\"data\": {\"event_key\": \"a\", \"phase\": \"notify\"}}";
        long now = Instant.now().getEpochSecond();
        assertEquals(401, status(kit, Map.of(), body));
        assertEquals(401, status(kit, signed("other", now, body), body));
        assertEquals(401, status(kit, signed("keys", now, body), body + " "));
        assertEquals(401, status(kit, signed("keys", now - 3600, body), body));
        assertEquals(401, status(kit, signed("keys", now + 3600, body), body));
        assertEquals(400, status(kit, signed("keys", now, "[]"), "[]"));
        assertEquals(413, status(kit, Map.of(), " ".repeat(HandlerKit.BODY_BYTES_MAX + 1)));
        assertEquals(List.of(), acts);
        assertEquals(200, status(kit, signed("keys", now, body), body));
        assertEquals(200, status(kit, signed("old", now, body), body));
        assertEquals(List.of("NOTIFY"), acts);
        assertThrows(IllegalArgumentException.class, HandlerKit.builder(this::act)::build);
    }

    @Test
    void itKeepsTheRulesThatTheProgramChecks() throws Exception {
        try (HandlerServer server = HandlerKit.builder(this::act).unsigned().serve(0)) {
            Process check = new ProcessBuilder(Program.find(System.getenv()), "handler", "check",
                    "http://127.0.0.1:" + server.port()).redirectErrorStream(true).start();
            String said = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, check.waitFor(), said);
        }
    }

    private static int status(HandlerKit kit, Map<String, String> headers, String body) throws IOException {
        return kit.handle(headers::get, new ByteArrayInputStream(body.getBytes(StandardCharsets.UTF_8))).status();
    }

    private static Map<String, String> signed(String key, long time, String body) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
        byte[] signature = mac.doFinal(("id." + time + "." + body).getBytes(StandardCharsets.UTF_8));
        return Map.of("webhook-id", "id", "webhook-timestamp", Long.toString(time),
                "webhook-signature", "v1,AAAA v1," + Base64.getEncoder().encodeToString(signature));
    }
}
