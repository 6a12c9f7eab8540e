// The application page: a workload's health and actions, and tabs for its charts, logs, terminal, revisions and
// configuration.

import type { VNode } from 'preact';
import { revisionsPath } from '../../application/revisions.ts';
import { findingsAbout } from '../../findings.ts';
import { objectLink, workloadLink } from '../../route.ts';
import type { Workload } from '../../workloads.ts';
import { ActionButtons } from '../action-buttons.tsx';
import type { Cluster } from '../cluster.ts';
import { FindingList } from '../finding.tsx';
import { LastLines } from '../last-lines.tsx';
import { HealthMark, markOf } from '../marks.tsx';
import { Heading } from '../parts.tsx';
import { Configuration } from './configuration.tsx';
import { useMay } from './hooks.ts';
import { lazy } from './lazy.ts';
import { Overview } from './overview.tsx';
import { Revisions } from './revisions.tsx';

const Terminal = lazy(async () => (await import('./terminal.tsx')).TerminalTab);

interface Props {
  readonly cluster: Cluster;
  readonly id: string;
  readonly query: URLSearchParams;
}

function Summary({ cluster, workload }: { cluster: Cluster; workload: Workload }): VNode {
  const { id, namespace, kind, name, ready, renewed, wanted, word, images } = workload;
  const findings = findingsAbout(cluster.findings.value, id);
  return (
    <section class="app-summary">
      <div>
        <p class="soft">
          <a href="#/workloads">Workloads</a> / {namespace}
        </p>
        <div class="title">
          <HealthMark of={markOf(workload)} />
          <Heading>{name}</Heading>
        </div>
        <p>
          {kind}, {word === 'ready' ? 'healthy' : word}
          {word !== 'done' && `: ${ready} of ${wanted} ready`}
          {renewed !== undefined && `, ${renewed} up to date`}. <code>{images.join(', ')}</code>
        </p>
      </div>
      <ActionButtons workload={workload} />
      <FindingList findings={findings} nowMs={cluster.nowMs.value} />
    </section>
  );
}

function Tabs({ cluster, workload, query }: Omit<Props, 'id'> & { workload: Workload }): VNode {
  const { id, namespace, kind, name } = workload;
  const pods = { resource: 'pods', namespace };
  const mayRead = useMay({ ...pods, verb: 'get', subresource: 'log' });
  const mayExec = useMay({ ...pods, verb: 'create', subresource: 'exec' });
  const revisions = workload.controller && revisionsPath(kind, namespace);
  const nowMs = cluster.nowMs.value;
  const tabs: Readonly<Record<string, VNode | false>> = {
    Overview: <Overview cluster={cluster} workload={workload} query={query} />,
    Logs: mayRead !== false && <LastLines workload={workload} query={query} />,
    Terminal: mayExec === true && <Terminal workload={workload} query={query} />,
    Revisions: revisions !== undefined && (
      <Revisions workload={workload} path={revisions} nowMs={nowMs} />
    ),
    Configuration: <Configuration workload={workload} />,
  };
  const titles = Object.keys(tabs).filter((title) => tabs[title] !== false);
  const asked = query.get('tab');
  const isPending = asked === 'terminal' && mayExec === undefined;
  const shown = titles.find((title) => title.toLowerCase() === asked) ?? 'Overview';
  const yaml = objectLink(kind, namespace, name);
  return (
    <>
      <div class="app-tabs" role="navigation" aria-label={name}>
        {titles.map((title) => (
          <a
            key={title}
            href={`${workloadLink(id)}?tab=${title.toLowerCase()}`}
            {...(title === shown && !isPending && { 'aria-current': 'page' })}
          >
            {title}
          </a>
        ))}
        {yaml !== undefined && (
          <a href={yaml} aria-keyshortcuts="y">
            YAML
          </a>
        )}
      </div>
      <div class="app-tab">{!isPending && tabs[shown]}</div>
    </>
  );
}

export function Application({ cluster, id, query }: Props): VNode {
  const workload = cluster.workloads.value.find((one) => one.id === id);
  if (workload === undefined) {
    const isAsking = !cluster.isKnown.value;
    return (
      <section aria-busy={isAsking}>
        <Heading>{isAsking ? 'Loading…' : `${id.split('/')[2]} is gone`}</Heading>
        <p>
          <a href="#/workloads">All workloads</a>
        </p>
      </section>
    );
  }
  return (
    <>
      <Summary cluster={cluster} workload={workload} />
      <Tabs cluster={cluster} workload={workload} query={query} />
    </>
  );
}
