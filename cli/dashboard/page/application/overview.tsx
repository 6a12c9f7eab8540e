// The first tab of a workload's page: URLs and Services, charts, pods and Events.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { VNode } from 'preact';
import { addressesOf, gatewaysOf, servicesOf } from '../../application/addresses.ts';
import { eventsAbout, type ShownEvent } from '../../events.ts';
import { targetText } from '../../findings.ts';
import { plural } from '../../health.ts';
import { restartsOf } from '../../pod-state.ts';
import { apiPath, workloadLink } from '../../route.ts';
import { ObjectLink } from '../object-link.tsx';
import { portTexts } from '../../services.ts';
import type { Gateway, HttpRoute, ServedUrl } from '../../urls.ts';
import type { Workload } from '../../workloads.ts';
import { zoneOf } from '../../zones.ts';
import { ask } from '../ask.ts';
import type { Cluster } from '../cluster.ts';
import { HealthMark } from '../marks.tsx';
import { Ago, Command, Words } from '../parts.tsx';
import { Charts } from './charts.tsx';
import { useList, useLoaded } from './hooks.ts';

interface Reachability {
  readonly services: readonly Service[];
  readonly addresses: readonly ServedUrl[];
}

const ROUTES = '/apis/gateway.networking.k8s.io/v1';

/** Undefined until the lists have arrived. What the user may not read is left out. */
function useReachability(workload: Workload): Reachability | undefined {
  const within = `namespaces/${workload.namespace}`;
  const all = useList<Service>(`/api/v1/${within}/services`);
  const ingresses = useList<Ingress>(`/apis/networking.k8s.io/v1/${within}/ingresses`);
  const routes = useList<HttpRoute>(`${ROUTES}/${within}/httproutes`);
  const parents = gatewaysOf(routes.items);
  const gateways = useLoaded(parents.join(), (signal) =>
    Promise.all(
      parents.map((parent) => {
        const path = apiPath('Gateway', ...(parent.split('/') as [string, string]))!;
        return ask<Gateway>(path, { signal }).catch((): Gateway => ({}));
      }),
    ),
  );
  if (!all.isKnown || !ingresses.isKnown || !routes.isKnown) return undefined;
  const services = servicesOf(workload, all.items);
  const routing = { ingresses: ingresses.items, routes: routes.items, gateways: gateways ?? [] };
  return { services, addresses: addressesOf(services, routing) };
}

function Addresses({ of, namespace }: { of: Reachability; namespace: string }): VNode | null {
  return of.services.length === 0 ? null : (
    <section aria-labelledby="addresses">
      <h2 id="addresses">Addresses</h2>
      <ul class="app-card app-rows">
        {of.addresses.map(({ url, isLink, subject: { kind, name } }) => (
          <li key={url}>
            {isLink ? (
              <a class="app-url" href={url} target="_blank" rel="noreferrer">
                {url}
              </a>
            ) : (
              <span class="app-url">{url}</span>
            )}
            <ObjectLink class="app-aside" kind={kind} namespace={namespace} name={name}>
              {kind === 'Service' ? 'Load balancer' : kind} {name}
            </ObjectLink>
          </li>
        ))}
        {of.services.map((service) => {
          const name = service.metadata?.name ?? '';
          return (
            <li key={name}>
              <span>
                {name}.{namespace}{' '}
                <span class="soft">in the cluster, port {portTexts(service).join(', ')}</span>
              </span>
              <ObjectLink class="app-aside" kind="Service" namespace={namespace} name={name}>
                Service {name}
              </ObjectLink>
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function Pods({ workload, nowMs }: { workload: Workload; nowMs: number }): VNode | null {
  const { id, pods, namespace } = workload;
  return pods.length === 0 ? null : (
    <section aria-labelledby="pods">
      <h2 id="pods">Pods</h2>
      <ul class="app-card app-rows">
        {pods.map(({ name, pod, state }) => {
          const node = pod.spec?.nodeName ?? '';
          return (
            <li key={name} class="app-marked">
              <HealthMark of={state.health} isSaid />
              <div>
                <ObjectLink kind="Pod" namespace={namespace} name={name} />
                <p class="soft">
                  {state.word}
                  {node !== '' && ` on ${node}`}
                  {zoneOf(pod) !== undefined && ` in zone ${zoneOf(pod)}`}
                  {pod.status?.startTime !== undefined && (
                    <>
                      {', started '}
                      <Ago time={pod.status.startTime} nowMs={nowMs} />
                    </>
                  )}
                  {restartsOf(pod) > 0 && `, ${plural(restartsOf(pod), 'restart')}`}
                </p>
              </div>
              {node !== '' && (
                <a
                  class="app-aside"
                  href={`${workloadLink(id)}?tab=logs&pod=${name}`}
                  aria-label={`Log of ${name}`}
                >
                  Log
                </a>
              )}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function Events({ events, nowMs }: { events: readonly ShownEvent[]; nowMs: number }): VNode | null {
  return events.length === 0 ? null : (
    <section aria-labelledby="events">
      <h2 id="events">Events</h2>
      <ol class="app-card app-rows">
        {events.map(({ time, reason, message, isWarning, pods, count }) => (
          <li key={`${reason} ${message}`} class="app-marked">
            <HealthMark of={isWarning ? 'attention' : 'note'} />
            <div>
              <Words text={message} />
              <p class="soft">
                <Ago time={time} nowMs={nowMs} />
                {pods.length > 0 && `, ${pods.length > 1 ? plural(pods.length, 'pod') : pods[0]}`}
                {count > Math.max(1, pods.length) && `, ${count} times`}
                {isWarning && ` (${reason})`}
              </p>
            </div>
          </li>
        ))}
      </ol>
    </section>
  );
}

interface Props {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly query: URLSearchParams;
}

export function Overview({ cluster, workload, query }: Props): VNode {
  const nowMs = cluster.nowMs.value;
  const reachability = useReachability(workload);
  if (reachability === undefined) return <div aria-busy="true" />;
  const isProxied = reachability.addresses.some(({ subject }) => subject.kind !== 'Service');
  const services = reachability.services.map(({ metadata }) => metadata?.name ?? '');
  return (
    <>
      <Addresses of={reachability} namespace={workload.namespace} />
      <Charts
        namespace={workload.namespace}
        link={workloadLink(workload.id)}
        workload={workload}
        services={isProxied ? services : []}
        query={query}
        nowMs={nowMs}
      />
      <div class="app-columns">
        <Pods workload={workload} nowMs={nowMs} />
        <Events events={eventsAbout(workload, cluster.events.value)} nowMs={nowMs} />
      </div>
      <Command line={`skein describe ${targetText(workload)}`} />
    </>
  );
}
