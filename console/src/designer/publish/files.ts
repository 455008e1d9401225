// Reads the files of a published version, or of an earlier save of the draft.

import { get, problemOf } from '../../api/client';
import { useLoad } from '../../api/live';
import { fileOf } from '../../definitions/shelf';
import { drawLater } from '../../kit/pieces';
import { t } from '../../words';
import { contentOf, type Content, type File } from '../content';
import { draft, key, others, process } from '../draft';
import { read, type Process } from '../file/cards';
import { idOf, processOf } from '../file/graph';
import { child, parse } from '../file/xml';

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

/** Gives nothing for what is not there, or what the person may not read. */
export const ifKnown = <T>(reading: Promise<T>) =>
  reading.catch(error => {
    if (!/NOT_FOUND|NOT_AUTHORIZED/.test(problemOf(error).code)) throw error;
    return undefined;
  });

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

/** The first decision or process of a file. The checks tell of a file that has none. */
function namedIn(xml: string) {
  try {
    const root = parse(xml);
    const decision = child(root, 'decision');
    return { key: idOf(decision ?? processOf(root)), isDecision: Boolean(decision) };
  } catch {
    return undefined;
  }
}

/** What a publication of this file would replace. */
async function deployedAs({ name, xml }: File) {
  const of = namedIn(xml);
  const found = of && (await ifKnown(fileOf(of)));
  return found && { name, xml: found };
}

/** What runs now. It is null if nothing does. A decision may have been deployed by itself since the last publication. */
export function useRunning() {
  const { deployed_version: version, publication } = draft.value;
  const load = async (): Promise<{ files: Files | null }> => {
    if (!version) return { files: null };
    const [files, ...found] = await Promise.all([publishedFiles(version), ...others.value.map(deployedAs)]);
    const deployed = found.filter(it => !!it);
    const rest = files.others.filter(it => !deployed.some(own => own.name === it.name));
    return { files: { main: files.main, others: [...deployed, ...rest] } };
  };
  return useLoad(load, [version, publication?.ended_at, others.value.map(it => it.name)]);
}

export const versionWords = (version: number) => t(`version ${version}`, `第${version}版`);
