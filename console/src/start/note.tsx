// What the owner of a process tells those who start it.

import { get } from '../api/client';
import { useLoad } from '../api/live';
import { Note } from '../kit/parts';

export function NoteOfVersion({ of: { key, version } }: { of: { key: string; version: number } }) {
  const load = () => get('/v1/definitions/{definition_key}/publications', { definition_key: key, version });
  const note = useLoad(load, [key, version]).data?.publications[0]?.note;
  return note ? <Note>{note}</Note> : null;
}
