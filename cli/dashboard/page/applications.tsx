// The table of applications, each with its health, URLs, traffic, latency and last change.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { VNode } from 'preact';
import { type ChangeObject, userText } from '../../../actors/objects/history/change.ts';
import { FORMATS } from '../application/charts.ts';
import { type Application, type Traffic, LATENCY_PATH, latencyOf } from '../applications.ts';
import { applicationsOf, changesIn, objectsOf, TRAFFIC_PATH, trafficOf } from '../applications.ts';
import { fieldsText } from '../changes.ts';
import type { InstantAnswer } from '../disks.ts';
import { healthRank, plural } from '../health.ts';
import { plainText } from '../plain-text.ts';
import { applicationLink } from '../route.ts';
import type { Gateway, HttpRoute, Routing, ServedUrl } from '../urls.ts';
import { loadBalancerUrls, routedUrls } from '../urls.ts';
import type { Cluster } from './cluster.ts';
import { useFollowed, usePolled } from './live.ts';
import { HealthMark, type Mark } from './marks.tsx';
import { Ago, Command, Url, Heading } from './parts.tsx';
import { EVERYTHING, Table } from './resources/table.tsx';

/** Metrics are scraped this often. */
const TRAFFIC_INTERVAL_MS = 30_000;
const URLS_LIMIT = 2;
/** From this share on, errors are shown as a fault. */
const ERRORS_SHARE = 0.05;

interface Exposure extends Routing {
  readonly balancers: readonly Service[];
}

/** `within` selects the namespace in API paths. */
export function useExposure(within: string): Exposure {
  const gatewayApi = `/apis/gateway.networking.k8s.io/v1${within}`;
  return {
    ingresses: useFollowed<Ingress>(`/apis/networking.k8s.io/v1${within}/ingresses`).items,
    routes: useFollowed<HttpRoute>(`${gatewayApi}/httproutes`).items,
    gateways: useFollowed<Gateway>(`${gatewayApi}/gateways`).items,
    balancers: useFollowed<Service>(`/api/v1${within}/services`).items.filter(
      ({ spec }) => spec?.type === 'LoadBalancer',
    ),
  };
}

/** Each URL once. */
export function urlsOf(application: Application, exposure: Exposure): readonly ServedUrl[] {
  const all = [
    ...routedUrls({
      ingresses: objectsOf(application, exposure.ingresses),
      routes: objectsOf(application, exposure.routes),
      gateways: exposure.gateways,
    }),
    ...objectsOf(application, exposure.balancers).flatMap(loadBalancerUrls),
  ];
  return [...new Map(all.map((one) => [one.url, one])).values()];
}

/** The names of the Services to which the ingress proxy sends requests. */
export const proxiedServices = (urls: readonly ServedUrl[]): readonly string[] => [
  ...new Set(
    urls.flatMap(({ subject, services }) =>
      subject.kind === 'Service' ? [] : services.map(({ name }) => name),
    ),
  ),
];

export const markOfApplication = ({ health, state }: Application): Mark =>
  state === 'nothing runs' ? 'off' : health;

export const kindText = ({ project, workloads }: Application): string =>
  `${project === undefined ? '' : 'Compose, '}${plural(workloads.length, 'workload')}`;

function TrafficText({ traffic }: { traffic: Traffic | undefined }): VNode | null {
  if (traffic === undefined) return null;
  const { rate, errorShare } = traffic;
  return (
    <span class="unbroken">
      {FORMATS.requests(rate)}
      {errorShare > 0 && (
        <span class={errorShare >= ERRORS_SHARE ? 'danger' : ''}>
          , {FORMATS.percent(errorShare)} errors
        </span>
      )}
    </span>
  );
}

interface LastChangeProps {
  readonly id: string;
  readonly change: ChangeObject;
  readonly nowMs: number;
}

function LastChange({ id, change: { status }, nowMs }: LastChangeProps): VNode {
  return (
    <>
      <a href={applicationLink(id, { tab: 'history' })} title={plainText(fieldsText(status))}>
        <Ago time={status.time} nowMs={nowMs} />
      </a>{' '}
      <span class="soft">
        {plainText(`${userText(status.user)} ${status.action} ${status.name}`)}
      </span>
    </>
  );
}

export function Applications({ cluster }: { cluster: Cluster }): VNode {
  const exposure = useExposure(cluster.within);
  const answer = usePolled<InstantAnswer>(TRAFFIC_PATH, TRAFFIC_INTERVAL_MS).value.value;
  const latencies = usePolled<InstantAnswer>(LATENCY_PATH, TRAFFIC_INTERVAL_MS).value.value;
  const routed = [...exposure.ingresses, ...exposure.routes].map(
    ({ metadata }) => metadata?.namespace ?? '',
  );
  const isCurrent = (cluster.findingsGap.value ?? 'partial') === 'partial';
  const applications = applicationsOf(
    cluster.workloads.value,
    cluster.findings.value,
    isCurrent,
    routed,
  );
  const rows = applications.map((application) => {
    const urls = urlsOf(application, exposure);
    const traffic = trafficOf(answer, application.namespace, proxiedServices(urls));
    const [change] = changesIn(application, cluster.recorded.value);
    const seconds = latencyOf(latencies, application.namespace, proxiedServices(urls));
    return { ...application, urls, traffic, seconds, change };
  });
  return (
    <Table
      title="Applications"
      layout="applications"
      rows={rows}
      keyOf={({ id }) => id}
      selection={EVERYTHING}
      state={cluster.state.value}
      empty={
        <>
          Nothing is deployed. In the folder of a Compose project, run:
          <Command line="skein deploy" />
        </>
      }
      columns={[
        [
          'Name',
          (row) => (
            <>
              <a href={applicationLink(row.id)}>{row.id}</a>{' '}
              <span class="soft">{kindText(row)}</span>
            </>
          ),
          ({ id }) => id,
        ],
        [
          'Health',
          (row) => (
            <>
              <HealthMark of={markOfApplication(row)} isSaid /> {plainText(row.state)}
            </>
          ),
          ({ health }) => healthRank(health),
        ],
        [
          'URLs',
          ({ urls }) => [
            ...urls.slice(0, URLS_LIMIT).map((url) => <div key={url.url}>{Url(url)}</div>),
            urls.length > URLS_LIMIT && (
              <span class="soft">and {urls.length - URLS_LIMIT} more</span>
            ),
          ],
          ({ urls }) => urls[0]?.url.replace(/^\w+:/, ''),
        ],
        [
          'Requests',
          ({ traffic }) => <TrafficText traffic={traffic} />,
          ({ traffic }) => traffic?.rate,
        ],
        [
          'Latency',
          ({ seconds }) =>
            seconds !== undefined && (
              <span class="unbroken" title="95th percentile">
                {FORMATS.seconds(seconds)}
              </span>
            ),
          ({ seconds }) => seconds,
        ],
        [
          'Last change',
          ({ id, change }) =>
            change && <LastChange id={id} change={change} nowMs={cluster.nowMs.value} />,
          ({ change }) => change && -Date.parse(change.status.time),
        ],
      ]}
    />
  );
}

export const ApplicationsPage = ({ cluster }: { cluster: Cluster }): VNode => (
  <>
    <div class="unseen">
      <Heading>Applications</Heading>
    </div>
    <Applications cluster={cluster} />
  </>
);
