// The tab with an application's images, ConfigMaps and Secrets, and the buttons that change them.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { VNode } from 'preact';
import { canRoll } from '../../actions.ts';
import { templateOf, type Source } from '../../application/configuration.ts';
import { usersOf } from '../../application/edits.ts';
import { objectsOf, type Application } from '../../applications.ts';
import { plural } from '../../health.ts';
import type { AnyObject } from '../../objects.ts';
import { workloadLink } from '../../route.ts';
import { ObjectLink } from '../object-link.tsx';
import type { Cluster } from '../cluster.ts';
import { usePolledItems } from '../live.ts';
import { EVERYTHING, Links, Table } from '../resources/table.tsx';
import { ImageForm, KeyForm, Opener } from './edit-forms.tsx';
import { useMay } from './hooks.ts';
import { VariableCount } from './compose-variables.tsx';
import { isComposeService, variablesSecretOf } from '../../application/compose-variables.ts';
import type { Workload } from '../../workloads.ts';

/** The values of Secrets are not fetched. */
const METADATA_LIST = {
  accept: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
};

interface Props {
  readonly cluster: Cluster;
  readonly application: Application;
}

/** The records of Helm and `skein deploy`, and the CA certificate that every namespace gets. */
const isInternal = ({ metadata: { name, labels = {} } = {} }: AnyObject): boolean =>
  name === 'kube-root-ca.crt' || labels['owner'] === 'helm' || 'skein.dev/compose-record' in labels;

const environmentText = ({ env = [], envFrom = [] }: Container): string =>
  `${plural(env.length, 'variable')}${envFrom.length > 0 ? `, ${plural(envFrom.length, 'source')}` : ''}`;

/** The variables of a Compose service are changed on its own page. */
const holdsVariables = (name: string | undefined, workloads: readonly Workload[]): boolean =>
  workloads.some((workload) =>
    templateOf(workload).spec?.containers.some(
      (container) => variablesSecretOf(workload, container) === name,
    ),
  );

function Sources({ cluster, application, kind }: Props & { kind: 'ConfigMap' | 'Secret' }): VNode {
  const { namespace, workloads } = application;
  const resource = `${kind.toLowerCase()}s`;
  const { items, state } = usePolledItems<AnyObject>(
    `/api/v1/namespaces/${namespace}/${resource}`,
    METADATA_LIST,
  );
  const mayChange = useMay({ verb: 'patch', resource, namespace }) === true;
  const own = new Set(objectsOf(application, items));
  const rows = items
    .filter((object) => !isInternal(object) && !holdsVariables(object.metadata?.name, workloads))
    .map((object) => {
      const source: Source = { kind, name: object.metadata?.name ?? '' };
      return { source, isOwn: own.has(object), users: usersOf(source, workloads) };
    })
    // A Compose project retains the ConfigMaps and Secrets of its earlier versions.
    .filter(({ isOwn, users }) => users.length > 0 || (isOwn && application.project === undefined));
  return (
    <Table
      title={`${kind}s`}
      rows={rows}
      keyOf={({ source }) => source.name}
      state={state}
      selection={EVERYTHING}
      empty="There are none."
      columns={[
        [
          'Name',
          ({ source: { name } }) =>
            kind === 'Secret' ? name : <ObjectLink kind={kind} namespace={namespace} name={name} />,
          ({ source }) => source.name,
        ],
        ['Used by', ({ users }) => <Links to={users} />, ({ users }) => users[0]?.name],
        [
          '',
          ({ source }) =>
            mayChange && (
              <Opener
                of={`${kind} ${source.name}`}
                form={(onClose) => (
                  <KeyForm
                    {...{ namespace, source, onClose }}
                    neighbours={cluster.workloads.value}
                  />
                )}
              />
            ),
        ],
      ]}
    />
  );
}

export function ApplicationConfiguration(props: Props): VNode {
  const { namespace, workloads } = props.application;
  const mayChange =
    useMay({ verb: 'patch', group: 'apps', resource: 'deployments', namespace }) === true;
  const rows = workloads.flatMap((workload) => {
    const { containers = [] } = templateOf(workload).spec ?? {};
    return containers.map((container) => ({
      workload,
      container,
      name: containers.length > 1 ? `${workload.name}, container ${container.name}` : workload.name,
    }));
  });
  return (
    <>
      <Table
        title="Containers"
        rows={rows}
        keyOf={({ workload, container }) => `${workload.id} ${container.name}`}
        selection={EVERYTHING}
        columns={[
          ['Name', ({ name }) => name, 'text'],
          [
            'Image',
            ({ container }) => <code>{container.image?.replace(/@sha256:.*/, '')}</code>,
            ({ container }) => container.image,
          ],
          [
            'Environment',
            ({ workload, container }) => (
              <a href={`${workloadLink(workload.id)}?tab=configuration`}>
                {isComposeService(workload, container) ? (
                  <VariableCount workload={workload} container={container} />
                ) : (
                  environmentText(container)
                )}
              </a>
            ),
          ],
          [
            '',
            ({ name, ...target }) =>
              mayChange &&
              canRoll(target.workload) && (
                <Opener
                  text="Change image"
                  of={`of ${name}`}
                  form={(onClose) => <ImageForm {...target} onClose={onClose} />}
                />
              ),
          ],
        ]}
      />
      <Sources {...props} kind="ConfigMap" />
      <Sources {...props} kind="Secret" />
    </>
  );
}
