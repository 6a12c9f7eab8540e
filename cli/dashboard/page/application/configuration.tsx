// The tab with a workload's configuration: its containers' settings, environment and volumes, and their buttons.

import type { Container, PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import type { VNode } from 'preact';
import { amountOf, binaryBytesText } from '../../../output/amounts.ts';
import { canRoll, needOf } from '../../actions.ts';
import type { Setting, Source } from '../../application/configuration.ts';
import {
  environmentOf,
  mountsOf,
  settingsOf,
  templateOf,
} from '../../application/configuration.ts';
import { plainText } from '../../plain-text.ts';
import { objectLink } from '../../route.ts';
import { ObjectLink } from '../object-link.tsx';
import type { Workload } from '../../workloads.ts';
import { ask } from '../ask.ts';
import { ImageForm, KeyForm, Opener, VariableForm } from './edit-forms.tsx';
import { useList, useLoaded, useMay } from './hooks.ts';
import { ComposeVariables } from './compose-variables.tsx';
import { isComposeService, variablesSecretOf } from '../../application/compose-variables.ts';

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
  /** The button that changes a setting. */
  readonly change: (setting: Setting) => VNode | false;
  /** Shown below the rows. */
  readonly children?: VNode | false;
}

function Rows({ title, settings, showSource, change, children = false }: RowsProps): VNode | null {
  return settings.length === 0 && children === false ? null : (
    <>
      {title !== undefined && <h3>{title}</h3>}
      <dl>
        {settings.map(({ name, text, sources, key }, at) => (
          <div key={`${at} ${name}`}>
            <dt>{title === undefined ? name : <code>{name}</code>}</dt>
            <dd>
              {sources?.map(showSource)}
              {sources === undefined ? (
                <code>{plainText(text)}</code>
              ) : (
                <span class="soft">{text}</span>
              )}
              {change({ name, text, key, ...(sources && { sources }) })}
            </dd>
          </div>
        ))}
      </dl>
      {children}
    </>
  );
}

interface Props {
  readonly workload: Workload;
  /** The workloads that may share its ConfigMaps and Secrets. */
  readonly neighbours: readonly Workload[];
}

export function Configuration({ workload, neighbours }: Props): VNode {
  const { namespace, kind, name } = workload;
  const { containers = [], initContainers = [] } = templateOf(workload).spec ?? {};
  const describeClaim = useClaims(namespace);
  const yaml = objectLink(kind, namespace, name);
  const mayEdit = useMay({ ...needOf(workload, 'patch'), verb: 'update' }) === true;
  const mayChange = useMay(needOf(workload, 'patch')) === true && canRoll(workload);
  const mayChangeData = {
    Secret: useMay({ verb: 'patch', resource: 'secrets', namespace }),
    ConfigMap: useMay({ verb: 'patch', resource: 'configmaps', namespace }),
    PersistentVolumeClaim: false,
  };
  const changeSource = ({ name: setting, key, sources: [source] = [] }: Setting): VNode | false =>
    source !== undefined &&
    mayChangeData[source.kind] === true && (
      <Opener
        of={setting}
        form={(onClose) => (
          <KeyForm {...{ namespace, source, neighbours, onClose }} firstKey={key} />
        )}
      />
    );
  const settingRows = (container: Container): VNode => {
    const target = { workload, container };
    const isService = isComposeService(workload, container);
    const stored = variablesSecretOf(workload, container);
    const changeImage = (setting: Setting): VNode | false =>
      mayChange &&
      setting.name === 'Image' && (
        <Opener
          of={`the image of ${container.name}`}
          form={(onClose) => <ImageForm {...target} onClose={onClose} />}
        />
      );
    const changeVariable = (setting: Setting): VNode | false =>
      setting.sources === undefined
        ? mayChange && (
            <Opener
              of={setting.name}
              form={(onClose) => <VariableForm {...target} name={setting.name} onClose={onClose} />}
            />
          )
        : changeSource(setting);
    return (
      <div class="app-card app-settings">
        <Rows settings={settingsOf(container)} showSource={showSource} change={changeImage} />
        {isService && <ComposeVariables {...target} mayChange={mayChange} />}
        <Rows
          title={isService ? 'Further variables' : 'Environment'}
          settings={environmentOf(container).filter(
            ({ sources }) => stored === undefined || sources?.[0]?.name !== stored,
          )}
          showSource={showSource}
          change={changeVariable}
        >
          {mayChange && !isService && (
            <Opener
              text="Add a variable"
              of={`to ${container.name}`}
              form={(onClose) => <VariableForm {...target} onClose={onClose} />}
            />
          )}
        </Rows>
        <Rows
          title="Volumes"
          settings={mountsOf(workload, container)}
          showSource={showSource}
          change={changeSource}
        />
      </div>
    );
  };
  const showSource = (source: Source): VNode => {
    if (source.kind === 'Secret') return <span>Secret {source.name}</span>;
    const link = <ObjectLink kind={source.kind} namespace={namespace} name={source.name} />;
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
            {at === 0 && mayEdit && yaml !== undefined && <a href={`${yaml}?edit`}>Edit YAML</a>}
          </div>
          {settingRows(container)}
        </section>
      ))}
    </>
  );
}
