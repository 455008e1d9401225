// Retries or skips one incident, and finds out what has come of it.

import { command, get, Problem, type Schema, type Variables } from '../api/client';
import { asAdmin } from '../api/session';

const ORDER_WAIT_MS = 20_000;

interface How {
  variables?: Variables;
  skip?: boolean;
  reason?: string;
}

/** An order for one incident has a dry run, and the trace says who placed it. A plain `resolve` has neither. */
export async function order({ key }: Schema['Incident'], how: How & { dry_run?: boolean }) {
  const { results } = await command('/v1/orders/mend-incidents', { key, wait_ms: ORDER_WAIT_MS, ...asAdmin(), ...how });
  const result = results.at(0);
  if (!result || result.refusal)
    throw new Problem({ code: result?.refusal ?? 'INCIDENT_NOT_OPEN', detail: result?.message });
  return result;
}

/** Gives the instance as it is afterwards, and its new incident if it has failed again. A refusal is thrown. */
export async function mend(instance_key: string, incident: Schema['Incident'], how: How = {}) {
  const read = async () => (await get('/v1/instances/{instance_key}', { instance_key })).standing!;
  const known = (await read()).incidents.map(it => it.key);
  await order(incident, how);
  const standing = await read();
  return { standing, again: standing.incidents.find(it => !known.includes(it.key)) };
}
