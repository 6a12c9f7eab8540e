// The Now page: a summary, the findings, the machines, and recent changes.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { didText, whoText } from '../changes.ts';
import type { Finding } from '../findings.ts';
import { plural } from '../health.ts';
import type { Cluster } from './cluster.ts';
import { FindingCard } from './finding.tsx';
import { Machines } from './machines.tsx';
import { HealthMark } from './marks.tsx';
import { Ago, Heading, Words } from './parts.tsx';
import { Zones } from './zones.tsx';

/** Further cards are shown on request. */
const CARDS_LIMIT = 20;

/** Only the first pending pods are explained, because the scheduler checks all nodes for each. */
const asShown = (finding: Finding, at: number): Finding => {
  const { waiting: _, ...brief } = finding;
  return at < CARDS_LIMIT ? finding : brief;
};

function Findings({ cluster }: { cluster: Cluster }): VNode | null {
  const [isWhole, setWhole] = useState(false);
  const nowMs = cluster.nowMs.value;
  const all = cluster.findings.value;
  const urgent = all.filter(({ health }) => health !== 'note');
  const notes = all.filter(({ health }) => health === 'note');
  const cards = (some: readonly Finding[]): VNode => (
    <ol class="findings">
      {some.map((finding, at) => (
        <FindingCard key={finding.id} finding={asShown(finding, at)} nowMs={nowMs} />
      ))}
    </ol>
  );
  if (all.length === 0) return null;
  return (
    <section aria-labelledby="findings">
      <h2 id="findings">{urgent.length > 0 ? 'What to do' : 'Good to know'}</h2>
      {urgent.length > 0 && cards(isWhole ? urgent : urgent.slice(0, CARDS_LIMIT))}
      {!isWhole && urgent.length > CARDS_LIMIT && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {urgent.length}
        </button>
      )}
      {notes.length > 0 && (
        <details class="notes">
          <summary>{plural(notes.length, 'note')} of the doctor</summary>
          {cards(notes)}
        </details>
      )}
    </section>
  );
}

function Changes({ cluster }: { cluster: Cluster }): VNode {
  const nowMs = cluster.nowMs.value;
  const changes = cluster.changes.value;
  return (
    <section aria-labelledby="changes">
      <h2 id="changes">In the last hour</h2>
      {changes.length === 0 ? (
        <p class="soft">Nothing changed.</p>
      ) : (
        <ol class="changes">
          {changes.map((change) => (
            <li key={`${change.time} ${change.did[0]}`}>
              <Ago time={change.time} nowMs={nowMs} />
              <span>
                <b>{whoText(change)}</b> <Words text={didText(change)} />
              </span>
            </li>
          ))}
        </ol>
      )}
    </section>
  );
}

export function NowPage({ cluster }: { cluster: Cluster }): VNode {
  const { health, sentence } = cluster.verdict.value;
  if (!cluster.isKnown.value) {
    return (
      <section class="verdict" aria-busy="true">
        <HealthMark of="busy" isSaid />
        <Heading>Loading…</Heading>
      </section>
    );
  }
  const isExamining = cluster.doctor.value === 'asking';
  const { namespace } = cluster.person;
  return (
    <>
      <section class={`verdict ${health}`}>
        <HealthMark of={health} />
        <div>
          <Heading>{sentence}</Heading>
          <p class="soft" role="status">
            {isExamining ? 'The doctor is still checking the machines.' : ''}
            {namespace === '' ? '' : ` Your access is limited to the namespace ${namespace}.`}
          </p>
        </div>
      </section>
      <Findings cluster={cluster} />
      <Zones cluster={cluster} />
      <Machines cluster={cluster} />
      <Changes cluster={cluster} />
    </>
  );
}
