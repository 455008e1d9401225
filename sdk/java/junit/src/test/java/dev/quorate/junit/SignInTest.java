package dev.quorate.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.client.Api;
import dev.quorate.client.OutcomeUnknownException;
import dev.quorate.client.Quorate;
import dev.quorate.client.RefusedException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with TLS, sign-in and a tenant. */
class SignInTest {
    private static final String ROOT = "the-root-token-of-the-cluster-0123456789";
    private static final String TENANT_ROOT = "the-root-token-of-the-tenant-0123456789";
    private static final String PASSWORD = "ein langes Paßwort: 密码";
    private static final String CONFIG = """
            node = { id = 1, data = "data" }
            listen = { client = "127.0.0.1:%1$d", peer = "127.0.0.1:%2$d", admin = "127.0.0.1:%3$d" }
            cluster = { id = "test", partitions = 1, peers = [{ id = 1, address = "127.0.0.1:%2$d" }] }
            access.root_token_file = "root.token"
            tenants.acme.access.root_token_file = "acme.token"
            [tls]
            certificate = "%4$s/node-1.pem"
            key = "%4$s/node-1.key"
            authority = "%4$s/authority.pem"
            """;

    @Test
    void tokensAndPasswordsWorkOverTls(@TempDir Path folder) throws Exception {
        run(folder, "cert", "authority");
        run(folder, "cert", "node", "1", "--cluster", "test", "--host", "127.0.0.1");
        Path certs = folder.resolve("certs");
        Socket client = reserve();
        Socket peer = reserve();
        Socket admin = reserve();
        String config = CONFIG.formatted(client.getLocalPort(), peer.getLocalPort(), admin.getLocalPort(), certs);
        String address = "https://127.0.0.1:" + client.getLocalPort();
        Map<String, String> files = Map.of("node.toml", config, "root.token", ROOT, "acme.token", TENANT_ROOT);
        Program node = new Program(files, "server", "--config", "node.toml");
        try (client; peer; admin; node) {
            Supplier<Quorate.Builder> trusting = () -> Quorate.builder().addresses(address)
                    .authority(certs.resolve("authority.pem")).callTimeout(Waiting.PATIENCE);
            Quorate root = trusting.get().token(TENANT_ROOT).build();
            root.importDirectory().people(Api.Person.builder().id("mia").build()).send();
            root.setPassword("mia", PASSWORD).send();

            Quorate mia = trusting.get().tenant("acme").password("mia", PASSWORD).build();
            assertEquals("acme", mia.whoAmI().send().tenant());
            mia.signOut().send();
            assertEquals("mia", mia.whoAmI().send().user(), "it signs in again");
            assertTrue(root.audit(0).anyMatch(it -> it.user().equals("mia")));
            Quorate outsider = trusting.get().password("mia", PASSWORD).build();
            assertThrows(RefusedException.NotAuthorized.class, outsider.whoAmI()::send);

            Iterator<String> tokens = Stream.iterate("expired", it -> ROOT).iterator();
            assertNull(trusting.get().token(tokens::next).build().whoAmI().send().tenant());
            Quorate distrusting =
                    Quorate.builder().addresses(address).token(ROOT).callTimeout(Duration.ofMillis(500)).build();
            assertThrows(OutcomeUnknownException.class, distrusting.whoAmI()::send);
        }
    }

    /** Nobody else is given the port while this socket is open. It does not listen, so a server can bind it too. */
    private static Socket reserve() throws IOException {
        Socket socket = new Socket();
        socket.setReuseAddress(true);
        socket.bind(null);
        return socket;
    }

    private static void run(Path folder, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add(0, Program.find(System.getenv()));
        Process process = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), said);
    }
}
