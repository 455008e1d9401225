// Says what a business system has to adopt from the engine. It only reads, and never sends a refused command again.

import type { Operations } from './generated/operations.js';
import type { Divergence, LastTransition, Outcome, Standing } from './generated/types.js';
import type { VariablesInput } from './json.js';
import type { CallOptions } from './transport.js';

/** What your system knows of an instance. */
export interface Known {
  instanceKey: string;
  /** The last version that it has seen. */
  version?: number;
  /** Where it believes the instance to be. */
  nodes?: readonly string[];
  /** The code of the outcome that it believes the instance to have. */
  outcome?: string | null;
  /** Its variables, with which the engine's past gateways are checked. */
  variables?: VariablesInput;
}

/** What your system has to adopt. */
export interface Adopt {
  /** True if it already had the same nodes and outcome. */
  agrees: boolean;
  /** Where the instance is, each node once. */
  nodes: string[];
  version: number;
  /** Null while the instance runs. */
  outcome: Outcome | null;
  /** Decisions that were made, undone or made valid again after the known version, oldest first. */
  decisions: LastTransition[];
  /** True if there were more decisions. The trace after the known version has all. */
  hasGap: boolean;
  /** Gateways that would decide otherwise with your variables. The engine keeps its decisions. */
  divergences: Divergence[];
  standing: Standing;
}

/** The nodes that hold a token, each once. A timer or subscription that only watches a node holds none. */
export function nodesOf(standing: Standing): string[] {
  const holding = standing.currentNodes.filter(({ waitsFor: it }) => !(it && 'hostKey' in it && it.hostKey));
  return [...new Set(holding.map(it => it.node))];
}

export function isSameSet(some: readonly string[], others: readonly string[]): boolean {
  return some.every(it => others.includes(it)) && others.every(it => some.includes(it));
}

/** @internal */
export async function reconcile(client: Operations, known: Known, options?: CallOptions): Promise<Adopt> {
  const { instanceKey, variables = {} } = known;
  const { standing } = await client.getInstance({ instanceKey, knownVersion: known.version || undefined }, options);
  if (!standing) throw new Error(`the reply for instance ${instanceKey} has no standing`);
  const checked = Object.keys(variables).length > 0 && (await client.checkRoute({ instanceKey, variables }, options));
  const nodes = nodesOf(standing);
  return {
    agrees: isSameSet(nodes, known.nodes ?? []) && (known.outcome ?? undefined) === standing.outcome?.code,
    nodes,
    version: standing.version,
    outcome: standing.outcome,
    decisions: standing.decisions,
    hasGap: standing.decisionsTruncated,
    divergences: checked ? checked.divergences : [],
    standing,
  };
}
