package dev.quorate.junit;

import dev.quorate.client.Adoption;
import dev.quorate.client.Answer;
import dev.quorate.client.Api;
import dev.quorate.client.BusinessError;
import dev.quorate.client.Event;
import dev.quorate.client.HandlerKit;
import dev.quorate.client.Json;
import dev.quorate.client.Known;
import dev.quorate.client.PositionStore;
import dev.quorate.client.Quorate;
import dev.quorate.client.RefusedException;
import dev.quorate.client.Variables;
import dev.quorate.client.Worker;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/** Does the steps of the scenario with the client. sdk/tests/README.md describes them. */
final class Player {
    private final Queue<String> phases = new ConcurrentLinkedQueue<>();
    private Quorate quorate;
    private Worker worker;

    public static void main(String[] arguments) throws IOException {
        Player player = new Player();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        int status = 0;
        try {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                output.println(Json.write(player.answer(Variables.of(Json.parse(line)))));
            }
        } catch (RuntimeException error) {
            error.printStackTrace();
            status = 1;
        }
        System.exit(status);
    }

    private Object answer(Variables step) {
        try {
            return play(step);
        } catch (RefusedException refusal) {
            return Map.of("refused", refusal.code(), "repair", refusal.repair().name().toLowerCase(Locale.ROOT),
                    "nodes", nodes(refusal.standing()), "ack_token", Optional.ofNullable(refusal.ackToken()));
        }
    }

    private Object play(Variables step) {
        switch (step.text("do")) {
            case "connect":
                quorate = Quorate.builder().addresses(texts(step, "addresses")).token(step.text("token"))
                        .callTimeout(Duration.ofSeconds(120)).build();
                int port = HandlerKit.builder(this::handle).secret(step.text("secret")).serve(0).port();
                return Map.of("handler", "http://127.0.0.1:" + port + "/");
            case "deploy":
                quorate.deploy(Map.of(step.text("name"), step.text("content").getBytes(StandardCharsets.UTF_8)));
                return Map.of();
            case "start":
                Api.CommandReply started = quorate.startInstance(step.text("definition"))
                        .businessKey(step.text("business_key")).initiator(step.text("initiator"))
                        .variablesFrom(Json.parse(step.text("variables"))).send();
                return Map.of("instance", started.instanceKey(), "created", started.created(),
                        "version", started.standing().version(), "nodes", nodes(started.standing()));
            case "inbox":
                List<Api.Task> tasks = person(step).listInbox().definitionKey(step.text("definition"))
                        .businessKey(step.text("business_key")).pageSize(step.get("page_size", int.class))
                        .stream().toList();
                return Map.of("tasks", tasks.stream().map(Api.Task::key).toList(),
                        "instances", tasks.stream().map(Api.Task::instanceKey).toList());
            case "complete":
                return Map.of("nodes", nodes(complete(step).standing()));
            case "get":
                Api.GetInstanceReply got = quorate.getInstance(step.text("instance")).send();
                return Map.of("nodes", nodes(got.standing()), "variables", Json.write(got.variables()),
                        "outcome", Optional.ofNullable(got.standing().outcome()).map(Api.Outcome::code),
                        "business_key", Optional.ofNullable(got.standing().businessKey()));
            case "reconcile":
                Adoption adoption = quorate.reconcile(
                        Known.at(step.text("instance"), step.get("version", long.class), texts(step, "nodes")));
                return Map.of("agrees", adoption.agrees(), "nodes", adoption.nodes(),
                        "deciders", adoption.decisions().stream().map(Api.LastTransition::operator).toList());
            case "work":
                worker = quorate.worker(step.text("job_type")).start(Player::pay);
                return Map.of();
            case "stop_work":
                worker.close();
                return Map.of();
            case "handled":
                return Map.of("phases", Stream.generate(phases::poll).takeWhile(Objects::nonNull).toList());
            case "feed":
                List<String> facts = new ArrayList<>();
                quorate.feed().definition(step.text("definition"))
                        .positions(PositionStore.inFile(Path.of(step.text("file"))))
                        .drain(it -> facts.add(it.instanceKey() + ":" + it.sequence()));
                return Map.of("facts", facts);
            default:
                throw new IllegalArgumentException("there is no step " + step.text("do"));
        }
    }

    private Api.CommandReply complete(Variables step) {
        if (step.containsKey("task")) {
            return person(step).completeTask(step.text("task")).decision(step.text("decision"))
                    .ackToken(step.text("ack_token")).requestId(step.text("request_id")).send();
        }
        return person(step).completeTaskByNode(step.text("instance"), step.text("node")).decision(step.text("decision"))
                .ackToken(step.text("ack_token")).requestId(step.text("request_id")).send();
    }

    private Quorate person(Variables step) {
        return quorate.actingFor(step.text("user"), texts(step, "groups"));
    }

    private Answer handle(Event event) {
        phases.add(event.phase().name().toLowerCase(Locale.ROOT));
        if (event.phase() == Event.Phase.TRY && Boolean.TRUE.equals(event.variables().get("unusual"))) {
            return Answer.warn("unusual");
        }
        return event.phase() == Event.Phase.CALL
                ? Answer.result(Map.of("booked", event.variables().decimal("paid"))) : Answer.allow();
    }

    private static Object pay(Api.Job job) {
        if (Boolean.TRUE.equals(job.variables().get("decline"))) {
            throw new BusinessError("DECLINED");
        }
        return Map.of("paid", job.variables().decimal("amount"));
    }

    private static String[] texts(Variables step, String name) {
        return step.get(name, String[].class);
    }

    private static List<String> nodes(Api.Standing standing) {
        return standing == null ? List.of() : standing.currentNodes().stream().map(Api.CurrentNode::node).toList();
    }
}
