// Reads the files of a published version, or of an earlier save of the draft.

import { get } from '../../api/client';
import { useLoad } from '../../api/live';
import { drawLater } from '../../kit/pieces';
import { t } from '../../words';
import { contentOf, type Content, type File } from '../content';
import { draft, key, others, process } from '../draft';
import { read, type Process } from '../file/cards';
import { deployedAs, ifKnown } from '../others';

export type Files = Pick<Content, 'main' | 'others'>;

const processes = new WeakMap<File, Process>();

/** The cards of a file. They are read once. */
export function processIn({ main }: Files) {
  if (main.xml === process.peek().xml) return process.peek();
  return processes.get(main) ?? processes.set(main, read(main.xml, key.value)).get(main)!;
}

/** Reading a file and comparing it are too much for one task. */
function readAhead<F extends Files>(files: F) {
  processIn(files);
  drawLater();
  return files;
}

const savedContent = async (version: number) =>
  contentOf(await get('/v1/drafts/{definition_key}', { definition_key: key.value, version }));

export const savedFiles = (version: number) => savedContent(version).then(readAhead);

/** A version that was deployed as a file has no other files. */
export async function publishedFiles(version: number): Promise<Files> {
  const of = { definition_key: key.value, version };
  const [{ definition, xml }, { publications }] = await Promise.all([
    get('/v1/definitions/{definition_key}', of),
    get('/v1/definitions/{definition_key}/publications', of),
  ]);
  const saved = publications[0] && (await ifKnown(savedContent(publications[0].draft_version)));
  return readAhead({ main: { name: definition!.resource, xml }, others: saved?.others ?? [] });
}

/** What runs now. It is null if nothing does. A decision may have been deployed by itself since the last publication. */
export function useRunning() {
  const { deployed_version: version, publication } = draft.value;
  const load = async (): Promise<{ files: Files | null; published: File[] }> => {
    if (!version) return { files: null, published: [] };
    const [files, ...found] = await Promise.all([publishedFiles(version), ...others.value.map(deployedAs)]);
    const deployed = found.filter(it => !!it);
    const rest = files.others.filter(it => !deployed.some(own => own.name === it.name));
    return { files: { main: files.main, others: [...deployed, ...rest] }, published: files.others };
  };
  return useLoad(load, [version, publication?.ended_at, others.value.map(it => it.name)]);
}

/** What was deployed in the place of files that the draft still has as they were published. It would take that back. */
export function overtaking(running: ReturnType<typeof useRunning>['data']) {
  const has = (files: File[], file: File) => files.some(it => it.name === file.name && it.xml === file.xml);
  const unchanged = others.value.filter(it => has(running?.published ?? [], it));
  return running?.files?.others.filter(it => unchanged.some(own => own.name === it.name && own.xml !== it.xml)) ?? [];
}

export const versionWords = (version: number) => t(`version ${version}`, `第${version}版`);
