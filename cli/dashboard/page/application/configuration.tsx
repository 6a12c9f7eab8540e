// The tab with a workload's configuration: each container's settings, environment and volumes.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import type { VNode } from 'preact';
import { amountOf, binaryBytesText } from '../../../output/amounts.ts';
import { needOf } from '../../actions.ts';
import type { Setting, Source } from '../../application/configuration.ts';
import {
  environmentOf,
  mountsOf,
  settingsOf,
  templateOf,
} from '../../application/configuration.ts';
import { plainText } from '../../plain-text.ts';
import { objectLink } from '../../route.ts';
import type { Workload } from '../../workloads.ts';
import { ask } from '../ask.ts';
import { useList, useLoaded, useMay } from './hooks.ts';

interface UsedBytes {
  readonly data: {
    readonly result: readonly {
      readonly metric: { readonly persistentvolumeclaim: string };
      readonly value: readonly [seconds: number, value: string];
    }[];
  };
}

/** Returns a function that describes a claim of the namespace, such as `1.2 GiB of 10 GiB used`. */
function useClaims(namespace: string): (name: string) => string {
  const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims`;
  const { items, isKnown, isRefused } = useList<PersistentVolumeClaim>(path);
  const query = `max by (persistentvolumeclaim) (kubelet_volume_stats_used_bytes{namespace="${namespace}"})`;
  const usage = useLoaded(query, (signal) =>
    ask<UsedBytes>(`/prometheus/api/v1/query?query=${encodeURIComponent(query)}`, { signal }),
  );
  return (name) => {
    const claim = items.find(({ metadata }) => metadata?.name === name);
    if (claim === undefined) return isKnown && !isRefused ? 'does not exist' : '';
    const { phase = 'Pending', capacity } = claim.status ?? {};
    const storage = capacity?.['storage'] ?? claim.spec?.resources?.requests?.['storage'] ?? '';
    const size = binaryBytesText(amountOf(storage) ?? 0);
    const used = usage?.data.result.find(({ metric }) => metric.persistentvolumeclaim === name);
    return [
      used === undefined ? size : `${binaryBytesText(Number(used.value[1]))} of ${size} used`,
      claim.spec?.storageClassName && `class ${claim.spec.storageClassName}`,
      phase !== 'Bound' && phase.toLowerCase(),
    ]
      .filter(Boolean)
      .join(', ');
  };
}

interface RowsProps {
  readonly title?: string;
  readonly settings: readonly Setting[];
  readonly showSource: (source: Source) => VNode;
}

function Rows({ title, settings, showSource }: RowsProps): VNode | null {
  return settings.length === 0 ? null : (
    <>
      {title !== undefined && <h3>{title}</h3>}
      <dl>
        {settings.map(({ name, text, sources }, at) => (
          <div key={at}>
            <dt>{title === undefined ? name : <code>{name}</code>}</dt>
            <dd>
              {sources?.map(showSource)}
              {sources === undefined ? (
                <code>{plainText(text)}</code>
              ) : (
                <span class="soft">{text}</span>
              )}
            </dd>
          </div>
        ))}
      </dl>
    </>
  );
}

export function Configuration({ workload }: { workload: Workload }): VNode {
  const { namespace, kind, name } = workload;
  const { containers = [], initContainers = [] } = templateOf(workload).spec ?? {};
  const describeClaim = useClaims(namespace);
  const yaml = objectLink(kind, namespace, name);
  const mayEdit = useMay({ ...needOf(workload, 'patch'), verb: 'update' }) === true;
  const showSource = (source: Source): VNode => {
    if (source.kind === 'Secret') return <span>Secret {source.name}</span>;
    const link = <a href={objectLink(source.kind, namespace, source.name)}>{source.name}</a>;
    return source.kind === 'ConfigMap' ? (
      <span>ConfigMap {link}</span>
    ) : (
      <span class="app-claim">
        Claim {link} <span class="soft">{describeClaim(source.name)}</span>
      </span>
    );
  };
  return (
    <>
      {[...containers, ...initContainers].map((container, at) => (
        <section key={container.name} aria-labelledby={`container-${at}`}>
          <div class="app-heading">
            <h2 id={`container-${at}`}>
              {at < containers.length ? 'Container' : 'Init container'} {container.name}
            </h2>
            {at === 0 && mayEdit && yaml !== undefined && <a href={`${yaml}?edit`}>Edit</a>}
          </div>
          <div class="app-card app-settings">
            <Rows settings={settingsOf(container)} showSource={showSource} />
            <Rows title="Environment" settings={environmentOf(container)} showSource={showSource} />
            <Rows
              title="Volumes"
              settings={mountsOf(workload, container)}
              showSource={showSource}
            />
          </div>
        </section>
      ))}
    </>
  );
}
