// A finding as a card: what is wrong, why, and what to do.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Finding } from '../findings.ts';
import { plural } from '../health.ts';
import { workloadLink } from '../route.ts';
import { ask } from './ask.ts';
import { HealthMark } from './marks.tsx';
import { Ago, Command, Words } from './parts.tsx';

const REMEDIES_LIMIT = 3;

interface Explanation {
  readonly status: {
    readonly summary: string;
    readonly nodes: readonly { readonly node: string; readonly remedy?: string }[];
  };
}

/** The scheduler's explanation for a pending pod: why it fits on no node, and what would help. */
function Waiting({ of }: { of: NonNullable<Finding['waiting']> }): VNode | null {
  const [explanation, setExplanation] = useState<Explanation['status'] | undefined>(undefined);
  const path = `/apis/skein.dev/v1/namespaces/${of.namespace}/explanations/pods.${of.name}`;
  useEffect(() => {
    const left = new AbortController();
    ask<Explanation>(path, { signal: left.signal }).then(
      ({ status }) => setExplanation(status),
      () => undefined,
    );
    return () => left.abort();
  }, [path]);
  const remedies = (explanation?.nodes ?? []).filter(({ remedy }) => remedy !== undefined);
  if (remedies.length === 0) return null;
  return (
    <ul class="remedies">
      {remedies.slice(0, REMEDIES_LIMIT).map(({ node, remedy }) => (
        <li key={node}>
          <b>{node}</b> <Words text={remedy ?? ''} />
        </li>
      ))}
      {remedies.length > REMEDIES_LIMIT && (
        <li>and {plural(remedies.length - REMEDIES_LIMIT, 'more machine')}</li>
      )}
    </ul>
  );
}

export function FindingCard({ finding, nowMs }: { finding: Finding; nowMs: number }): VNode {
  const { health, title, why, remedy, command, waiting, since, workload, silencedBy } = finding;
  const link = workload && workloadLink(workload);
  const isHere = link === location.hash;
  return (
    <li class={`finding ${health}`}>
      <HealthMark of={health} />
      <div>
        {!isHere && <h3>{link === undefined ? title : <a href={link}>{title}</a>}</h3>}
        {since !== undefined && (
          <p class="soft">
            since <Ago time={since} nowMs={nowMs} />
          </p>
        )}
        {silencedBy !== undefined && (
          <p class="soft">
            No notifications: <Words text={silencedBy} />
          </p>
        )}
        {why !== undefined && (
          <p class="why">
            <Words text={why} />
          </p>
        )}
        {waiting !== undefined && <Waiting of={waiting} />}
        {remedy !== undefined && (
          <p>
            <Words text={remedy} />
          </p>
        )}
        {command !== undefined && <Command line={command} />}
      </div>
    </li>
  );
}
