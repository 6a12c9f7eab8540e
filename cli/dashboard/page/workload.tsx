// The page of one workload: its health and the cause, its actions, pods, Events and logs.

import type { VNode } from 'preact';
import type { ShownEvent } from '../events.ts';
import { eventsAbout } from '../events.ts';
import { findingsAbout, targetText } from '../findings.ts';
import { logsLink, objectLink } from '../route.ts';
import type { Workload } from '../workloads.ts';
import { zoneOf } from '../zones.ts';
import type { Cluster } from './cluster.ts';
import { ActionButtons } from './action-buttons.tsx';
import { FindingList } from './finding.tsx';
import { LastLines } from './last-lines.tsx';
import { HealthMark } from './marks.tsx';
import { Ago, Command, Heading, Words } from './parts.tsx';

function Pods({ workload, nowMs }: { workload: Workload; nowMs: number }): VNode | null {
  const { pods, namespace } = workload;
  if (pods.length === 0) return null;
  return (
    <section aria-labelledby="pods">
      <h2 id="pods">Pods</h2>
      <ul class="pods">
        {pods.map(({ name, pod, state }) => (
          <li key={name}>
            <HealthMark of={state.health} isSaid />
            <div>
              <a href={objectLink('Pod', namespace, name)}>{name}</a>
              <p class="soft">
                {state.word}
                {(pod.spec?.nodeName ?? '') !== '' && ` on ${pod.spec?.nodeName}`}
                {zoneOf(pod) !== undefined && ` in zone ${zoneOf(pod)}`}
                {pod.status?.startTime !== undefined && (
                  <>
                    {', started '}
                    <Ago time={pod.status.startTime} nowMs={nowMs} />
                  </>
                )}
              </p>
            </div>
          </li>
        ))}
      </ul>
    </section>
  );
}

function Events({ events, nowMs }: { events: readonly ShownEvent[]; nowMs: number }): VNode | null {
  return events.length === 0 ? null : (
    <section aria-labelledby="events">
      <h2 id="events">Events</h2>
      <ol class="changes">
        {events.map(({ time, reason, message, count }) => (
          <li key={`${reason} ${message}`}>
            <Ago time={time} nowMs={nowMs} />
            <span>
              <b>{reason}</b> <Words text={message} />
              {count > 1 && <span class="soft"> ({count} times)</span>}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

export function WorkloadPage({
  cluster,
  id,
}: {
  cluster: Cluster;
  id: string;
  query: URLSearchParams;
}): VNode {
  const nowMs = cluster.nowMs.value;
  const workload = cluster.workloads.value.find((one) => one.id === id);
  const [namespace = '', kind = '', name = ''] = id.split('/');
  if (workload === undefined) {
    const isAsking = !cluster.isKnown.value;
    return (
      <section aria-busy={isAsking}>
        <Heading>{isAsking ? 'Loading…' : `${name} is gone`}</Heading>
        <p>
          <a href="#/workloads">All workloads</a>
        </p>
      </section>
    );
  }
  const findings = findingsAbout(cluster.findings.value, id);
  const { health, ready, renewed, wanted, word, images } = workload;
  const yaml = objectLink(kind, namespace, name);
  const allLines = `namespace:${namespace} ${kind === 'Pod' ? 'pod:' : `${kind.toLowerCase()}/`}${name}`;
  return (
    <>
      <section class="workload">
        <p class="soft">
          <a href="#/workloads">Workloads</a> / {namespace}
        </p>
        <div class="title">
          <HealthMark of={wanted === 0 ? 'off' : health} />
          <Heading>{name}</Heading>
        </div>
        <p>
          {kind}, {word === 'ready' ? 'healthy' : word}
          {word !== 'done' && `: ${ready} of ${wanted} ready`}
          {renewed !== undefined && `, ${renewed} up to date`}. <code>{images.join(', ')}</code>
        </p>
        <ActionButtons key={id} workload={workload} />
        <FindingList findings={findings} nowMs={nowMs} />
      </section>
      <Pods workload={workload} nowMs={nowMs} />
      <LastLines namespace={namespace} pods={workload.pods} all={logsLink(allLines)} />
      <Events events={eventsAbout(workload, cluster.events.value)} nowMs={nowMs} />
      <section aria-label="Full details">
        {yaml !== undefined && (
          <p>
            <a href={yaml} aria-keyshortcuts="y">
              YAML
            </a>
          </p>
        )}
        <Command line={`skein describe ${targetText(workload)}`} />
      </section>
    </>
  );
}
