// The page about one object that is not a workload: its findings, the objects related to it, and its Events.

import type { VNode } from 'preact';
import type { Subject } from '../../../../actors/objects/health/finding.ts';
import { findingsAbout, targetText } from '../../findings.ts';
import { idOf, lastTimeOf, type AnyObject } from '../../objects.ts';
import { apiPath, listOf } from '../../route.ts';
import type { Cluster } from '../cluster.ts';
import { EditButton, FindingList } from '../finding.tsx';
import { POLL_INTERVAL_MS, usePolled } from '../live.ts';
import { HealthMark } from '../marks.tsx';
import { Ago, Command, Heading, Words } from '../parts.tsx';
import { LISTS } from './lists.tsx';
import { MachineDetails } from './machines.tsx';
import { healthIn, Links, type Selection } from './table.tsx';

const EVENTS_LIMIT = 10;
/** The page needs to know only that the object exists, so the data of a Secret is not fetched. */
const METADATA_ONLY = { accept: 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1' };

interface AboutProps {
  readonly cluster: Cluster;
  readonly subject: Subject;
  readonly query?: URLSearchParams | undefined;
}

function Events({ cluster, subject }: AboutProps): VNode | null {
  const events = cluster.events.value
    .filter(({ involvedObject: { kind = '', namespace = '', name = '' } = {} }) => {
      return idOf({ kind, namespace, name }) === idOf(subject);
    })
    .sort((a, b) => lastTimeOf(b).localeCompare(lastTimeOf(a)))
    .slice(0, EVENTS_LIMIT);
  return events.length === 0 ? null : (
    <section aria-labelledby="events">
      <h2 id="events">Events</h2>
      <ol class="changes">
        {events.map((event) => (
          <li key={event.metadata?.uid}>
            <Ago time={lastTimeOf(event)} nowMs={cluster.nowMs.value} />
            <span>
              <Words text={event.message ?? event.reason ?? ''} />
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function Related({ cluster, subject, query }: AboutProps): VNode | null {
  if (subject.kind === 'Node')
    return (
      <MachineDetails
        cluster={cluster}
        name={subject.name}
        query={query ?? new URLSearchParams()}
      />
    );
  const list = listOf(subject.kind);
  if (list === undefined) return null;
  const selection: Selection = {
    includes: (subjects) => subjects.some((one) => idOf(one) === idOf(subject)),
    isNarrowed: true,
  };
  const [, Tables] = LISTS[list];
  return <Tables cluster={cluster} selection={selection} />;
}

/** The object's mark and name, and the ways to its YAML if it exists. */
function Title({ cluster, subject, path }: AboutProps & { readonly path: string }): VNode {
  const state = usePolled<AnyObject>(path, POLL_INTERVAL_MS, METADATA_ONLY).state.value;
  const machine = cluster.machines.value.find(
    ({ name }) => subject.kind === 'Node' && name === subject.name,
  );
  const health = machine?.health ?? healthIn(cluster, subject);
  // An object that is missing, or hidden from the user, has no findings either.
  const isUnconfirmed = state !== 'live' && machine === undefined;
  return (
    <>
      <div class="title">
        <HealthMark of={health === 'well' && isUnconfirmed ? 'unknown' : health} />
        <Heading>{subject.name}</Heading>
      </div>
      {isUnconfirmed && state === 'absent' && <p>This {subject.kind} does not exist.</p>}
      {isUnconfirmed && state === 'refused' && <p>You may not read this {subject.kind}.</p>}
      {state === 'live' && (
        <div class="buttons">
          <a class="button" href={`#/object${path}`} aria-keyshortcuts="y">
            YAML
          </a>
          <EditButton subject={subject} />
        </div>
      )}
    </>
  );
}

export function AboutPage({ cluster, subject, query }: AboutProps): VNode {
  const { kind, namespace, name } = subject;
  const findings = findingsAbout(cluster.findings.value, idOf(subject));
  const list = listOf(kind);
  const path = apiPath(kind, namespace, name);
  const owners = cluster.workloads.value.filter(
    (one) =>
      kind === 'Pod' && one.namespace === namespace && one.pods.some((pod) => pod.name === name),
  );
  return (
    <>
      <section class="about">
        <p class="soft separated">
          {list !== undefined && <a href={`#/${list}`}>{LISTS[list][0]}</a>}
          {kind !== 'Node' && <span>{namespace === '' ? kind : `${kind} in ${namespace}`}</span>}
        </p>
        {path === undefined ? (
          <Heading>{name}</Heading>
        ) : (
          <Title cluster={cluster} subject={subject} path={path} />
        )}
        {owners.length > 0 && (
          <p>
            Its logs and usage are on the page of <Links to={owners} />.
          </p>
        )}
      </section>
      {findings.length > 0 && (
        <section aria-labelledby="findings">
          <h2 id="findings">Findings</h2>
          <FindingList findings={findings} nowMs={cluster.nowMs.value} />
        </section>
      )}
      <Related cluster={cluster} subject={subject} query={query} />
      <Events cluster={cluster} subject={subject} />
      <section aria-label="Command">
        <Command line={`skein why ${targetText(subject)}`} />
      </section>
    </>
  );
}
