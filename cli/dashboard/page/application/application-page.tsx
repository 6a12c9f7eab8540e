// The page of an application: its health, and tabs for its services, volumes, configuration, logs and history.

import type { VNode } from 'preact';
import type { ChangeObject } from '../../../../actors/objects/history/change.ts';
import { applicationsOf, changesIn, PROJECT_LABEL, type Application } from '../../applications.ts';
import { plainText } from '../../plain-text.ts';
import { aboutLink, applicationLink, SINCE } from '../../route.ts';
import { RollBack } from '../action-buttons.tsx';
import {
  kindText,
  markOfApplication,
  proxiedServices,
  urlsOf,
  useExposure,
} from '../applications.tsx';
import type { Cluster } from '../cluster.ts';
import { FindingList } from '../finding.tsx';
import { usePolled } from '../live.ts';
import { SearchedLogs } from '../logs.tsx';
import { HealthMark } from '../marks.tsx';
import { Command, Heading, Url } from '../parts.tsx';
import { Links } from '../resources/table.tsx';
import { WorkloadRows } from '../workloads.tsx';
import { ApplicationConfiguration } from './application-configuration.tsx';
import { ApplicationVolumes } from './application-volumes.tsx';
import { Charts } from './charts.tsx';
import { History, useHistory } from './history.tsx';
import { useMay } from './hooks.ts';
import { Tabs } from './tabs.tsx';

const NAMESPACE_INTERVAL_MS = 30_000;

interface TabProps {
  readonly cluster: Cluster;
  readonly application: Application;
  readonly query: URLSearchParams;
}

function Services({ cluster, application, query }: TabProps): VNode {
  const { id, namespace, workloads } = application;
  const urls = urlsOf(application, useExposure(`/namespaces/${namespace}`));
  return (
    <>
      {urls.length > 0 && (
        <section aria-labelledby="urls">
          <h2 id="urls">URLs</h2>
          <ul class="app-card app-rows">
            {urls.map((url) => (
              <li key={url.url}>
                <span class="app-url">{Url(url)}</span>
                <span class="app-aside">
                  <a href={aboutLink(url.subject)}>
                    {url.subject.kind === 'Service' ? 'Load balancer' : url.subject.kind}
                  </a>{' '}
                  to <Links to={url.services} />
                </span>
              </li>
            ))}
          </ul>
        </section>
      )}
      <section aria-labelledby="workloads">
        <h2 id="workloads">Workloads</h2>
        {workloads.length === 0 ? (
          <p class="soft">There are none.</p>
        ) : (
          <WorkloadRows cluster={cluster} workloads={workloads} showsNamespace={false} />
        )}
      </section>
      <Charts
        namespace={namespace}
        link={applicationLink(id)}
        services={proxiedServices(urls)}
        query={query}
        nowMs={cluster.nowMs.value}
      />
    </>
  );
}

function Logs({ application: { id, namespace, project }, query }: TabProps): VNode {
  const selector = id === namespace ? '' : ` label:${PROJECT_LABEL}=${project}`;
  return (
    <section class="logs" aria-label="Logs">
      <SearchedLogs
        typed={query.get('find') ?? ''}
        since={query.get('since') ?? SINCE}
        scope={`namespace:${namespace}${selector}`}
        linkTo={(find, since) => applicationLink(id, { tab: 'logs', find, since })}
      />
    </section>
  );
}

function ApplicationHistory({ cluster, application }: TabProps): VNode {
  const { namespace, project, workloads } = application;
  const history = useHistory(namespace);
  const items = changesIn(application, history.items);
  const rollouts = items.filter(({ status }) =>
    status.fields.some(({ field }) => field !== 'replicas'),
  );
  /** A rollback undoes the last change of a workload, so only that one has the button. */
  const rollBack = (change: ChangeObject): VNode | false => {
    const isSame = (one: { readonly kind: string; readonly name: string }): boolean =>
      one.kind === change.status.kind && one.name === change.status.name;
    const workload = workloads.find(isSame);
    // A restart follows a changed Secret or ConfigMap, which a rollback would not restore.
    const isRestart = change.status.fields.every(({ field }) => field === 'restarted');
    return (
      workload !== undefined &&
      !isRestart &&
      rollouts.find(({ status }) => isSame(status)) === change && <RollBack workload={workload} />
    );
  };
  return (
    <>
      <History {...history} items={items} nowMs={cluster.nowMs.value} action={rollBack} />
      {project !== undefined && (
        <section>
          <p class="soft">To roll all services back together, run this in the project's folder:</p>
          <Command line="skein compose rollback" />
        </section>
      )}
    </>
  );
}

export function ApplicationPage({
  cluster,
  id,
  query,
}: Omit<TabProps, 'application'> & { id: string }): VNode {
  const [namespace = '', project] = id.split('/');
  const mayList = useMay({ verb: 'list', resource: 'pods', namespace });
  const isAbsent =
    usePolled(`/api/v1/namespaces/${namespace}`, NAMESPACE_INTERVAL_MS).state.value === 'absent';
  const isCurrent = (cluster.findingsGap.value ?? 'partial') === 'partial';
  const all = applicationsOf(cluster.workloads.value, cluster.findings.value, isCurrent, [
    namespace,
  ]).filter((one) => one.namespace === namespace);
  const application = all.find(
    (one) => one.id === id || (project !== undefined && one.project === project),
  );
  const isAsking = !cluster.isKnown.value || mayList === undefined;
  if (isAsking || !mayList || isAbsent || application === undefined) {
    const others = mayList === true && !isAbsent && project === undefined ? all : [];
    const absence = !mayList
      ? `You may not see ${id}`
      : others.length > 0
        ? `The applications in ${id}`
        : `There is no application ${id}`;
    return (
      <section aria-busy={isAsking}>
        <Heading>{isAsking ? 'Loading…' : absence}</Heading>
        {!isAsking &&
          others.map((one) => (
            <p key={one.id}>
              <a href={applicationLink(one.id)}>{one.project}</a>: {plainText(one.state)}
            </p>
          ))}
        <p>
          <a href="#/applications">All applications</a>
        </p>
      </section>
    );
  }
  const props = { cluster, application, query };
  const tabs = {
    Services: <Services {...props} />,
    Volumes: <ApplicationVolumes {...props} />,
    Configuration: <ApplicationConfiguration {...props} />,
    Logs: <Logs {...props} />,
    History: <ApplicationHistory {...props} />,
  };
  const problems = application.findings.filter(({ health }) => health !== 'note');
  return (
    <>
      <section class="app-summary">
        <div>
          <p class="soft">
            <a href="#/applications">Applications</a>
          </p>
          <div class="title">
            <HealthMark of={markOfApplication(application)} />
            <Heading>{application.id}</Heading>
          </div>
          <p>
            {kindText(application)}
            {problems.length === 0 && `: ${application.state}`}.
          </p>
        </div>
        {problems.length > 0 && <h2 class="unseen">Findings</h2>}
        <FindingList findings={problems} nowMs={cluster.nowMs.value} isAboveTabs />
      </section>
      <Tabs label={application.id} link={applicationLink(id)} tabs={tabs} query={query} />
    </>
  );
}
