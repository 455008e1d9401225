package dev.quorate.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The body of a response. Unlike the stream of the JDK, it gives up when the node falls silent. */
final class Body extends InputStream implements HttpResponse.BodySubscriber<Body> {
    private static final Object END = new Object();

    /** Lists of buffers, then {@link #END} or the failure. At most one list is asked for at a time. */
    private final BlockingQueue<Object> arrived = new LinkedBlockingQueue<>();
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private Iterator<?> buffers = Collections.emptyIterator();
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private long silenceNanosMax;
    private Object last;

    /** Lets each read wait this long. */
    Body patient(Duration silenceMax) {
        silenceNanosMax = silenceMax.toNanos();
        return this;
    }

    /** Reads all as text, until a time of {@link System#nanoTime}, and closes. */
    String text(long deadline) throws IOException {
        try {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            byte[] part = new byte[8192];
            while (true) {
                silenceNanosMax = deadline - System.nanoTime();
                int count = read(part, 0, part.length);
                if (count < 0) {
                    return all.toString(StandardCharsets.UTF_8);
                }
                if (all.size() + count > Transport.REPLY_BYTES_MAX) {
                    throw new IOException("the reply has more than " + Transport.REPLY_BYTES_MAX + " bytes");
                }
                all.write(part, 0, count);
            }
        } finally {
            close();
        }
    }

    @Override
    public int read() throws IOException {
        return fill() ? buffer.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, buffer.remaining());
        buffer.get(into, offset, count);
        return count;
    }

    private boolean fill() throws IOException {
        while (!buffer.hasRemaining()) {
            if (buffers.hasNext()) {
                buffer = (ByteBuffer) buffers.next();
                continue;
            }
            Object next = last != null ? last : take();
            if (next instanceof List<?> list) {
                buffers = list.iterator();
                subscription.join().request(1);
                continue;
            }
            last = next;
            if (next instanceof Throwable failure) {
                throw new IOException("the reply broke off: " + failure, failure);
            }
            return false;
        }
        return true;
    }

    private Object take() throws IOException {
        try {
            Object next = arrived.poll(silenceNanosMax, TimeUnit.NANOSECONDS);
            if (next == null) {
                throw new HttpTimeoutException("the rest of the reply did not come in time");
            }
            return next;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    @Override
    public void close() {
        // Cancelling after the end could close a connection that is back in the pool.
        if (last == null) {
            subscription.thenAccept(Flow.Subscription::cancel);
            arrived.add(new IOException("it was closed"));
        }
    }

    @Override
    public CompletionStage<Body> getBody() {
        return CompletableFuture.completedStage(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
        subscription.complete(given);
        given.request(1);
    }

    @Override
    public void onNext(List<ByteBuffer> next) {
        arrived.add(next);
    }

    @Override
    public void onError(Throwable failure) {
        arrived.add(failure);
    }

    @Override
    public void onComplete() {
        arrived.add(END);
    }
}
