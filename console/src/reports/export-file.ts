// Gets an export from the server, and tells how far it is. Only a whole file is given back.

import { outer } from '../api/base';
import { mustSignIn, Problem, type Args, type Schema } from '../api/client';

export type Asked = Args<'/v1/definitions/{definition_key}/export', 'get'>;
type Head = Schema['ExportHead'];

/** The server-sent events of an answer, each as its name and its data. */
async function* eventsOf(answer: Response) {
  const reader = answer.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const events = (rest + read.value).split('\n\n');
    rest = events.pop()!;
    for (const event of events) yield /^event: (\w+)\ndata: (.*)$/s.exec(event)?.slice(1) ?? [];
  }
}

export async function exportFile(
  { definition_key, ...rest }: Asked,
  signal: AbortSignal,
  onProgress: (progress: Schema['ExportProgress']) => void,
) {
  const query = new URLSearchParams(Object.entries(rest).flatMap(([name, it]) => (it ? [[name, String(it)]] : [])));
  const headers = { accept: 'text/event-stream', 'x-requested-with': 'console' };
  const url = outer(`/v1/definitions/${encodeURIComponent(definition_key)}/export?${query}`);
  const answer = await fetch(url, { headers, signal });
  if (answer.status === 401) mustSignIn.value = true;
  if (!answer.ok) throw new Problem(await answer.json());
  const pieces: Blob[] = [];
  let head: Head | undefined;
  for await (const [name, data] of eventsOf(answer)) {
    if (name === 'problem') throw new Problem(JSON.parse(data));
    if (name === 'progress') onProgress(JSON.parse(data));
    if (name === 'head') head = JSON.parse(data);
    if (name === 'content') pieces.push(new Blob([Uint8Array.from(atob(data), it => it.charCodeAt(0))]));
  }
  const file = new Blob(pieces);
  if (file.size !== head?.size) throw new Problem({ code: 'UNAVAILABLE' });
  return { head, file };
}
