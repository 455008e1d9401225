// Reads the data of server-sent events.

/** The server says something every 15 s, so a longer silence is a dead connection. */
const SILENCE_MS_MAX = 45_000;

/** Ends without an error when the stream ends, breaks or falls silent, or when the signal comes. */
export async function* dataOf(
  response: Response,
  signal?: AbortSignal,
  silenceMs = SILENCE_MS_MAX,
): AsyncGenerator<string, void> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  if (!reader) return;
  const cancel = () => void reader.cancel().catch(() => undefined);
  signal?.addEventListener('abort', cancel);
  try {
    for (let rest = ''; !signal?.aborted;) {
      const timer = setTimeout(cancel, silenceMs);
      const read = await reader.read().catch(() => undefined);
      clearTimeout(timer);
      if (!read || read.done) return;
      const events = (rest + read.value).split(/\r?\n\r?\n/);
      rest = events.pop() ?? '';
      for (const event of events) {
        const lines = event.split(/\r?\n/).filter(line => line.startsWith('data:'));
        if (lines.length > 0) yield lines.map(line => line.slice('data:'.length)).join('\n');
      }
    }
  } finally {
    signal?.removeEventListener('abort', cancel);
    cancel();
  }
}
