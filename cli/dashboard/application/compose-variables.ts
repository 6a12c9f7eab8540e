// The variables of a Compose service, which `skein deploy` stores in a Secret that is named after its content.
//
// A change makes another Secret and points the pod template at it, so that a rollback and the next deployment each take effect.

import type { Container, Secret } from 'kubernetes-types/core/v1.d.ts';
import type { RemedyRequest } from '../../../actors/objects/health/finding.ts';
import { PROJECT_LABEL } from '../applications.ts';
import type { Workload } from '../workloads.ts';
import { templateOf } from './configuration.ts';
import { base64, containerPatch } from './edits.ts';

const SERVICE_LABEL = 'skein.dev/compose-service';

const prefixOf = ({ controller }: Workload): string =>
  `${controller?.metadata?.labels?.[SERVICE_LABEL]}-env-`;

export const isComposeService = (workload: Workload, container: Container): boolean =>
  workload.controller?.metadata?.labels?.[SERVICE_LABEL] !== undefined &&
  templateOf(workload).spec?.containers[0]?.name === container.name;

/** Undefined for a container that is no Compose service, or has no variables. */
export const variablesSecretOf = (workload: Workload, container: Container): string | undefined =>
  container.envFrom
    ?.map(({ secretRef }) => secretRef?.name)
    .find((name) => isComposeService(workload, container) && name?.startsWith(prefixOf(workload)));

export const variablesIn = (secret: Secret | undefined): ReadonlyMap<string, string> =>
  new Map(
    Object.entries(secret?.data ?? {}).map(([name, value]) => [
      name,
      new TextDecoder().decode(Uint8Array.from(atob(value), (byte) => byte.charCodeAt(0))),
    ]),
  );

export interface VariableChange {
  readonly name: string;
  /** Undefined removes the variable. */
  readonly value: string | undefined;
  /** Ends the name of the new Secret. */
  readonly suffix: string;
}

export function composeVariableRequests(
  workload: Workload,
  container: Container,
  secret: Secret | undefined,
  { name, value, suffix }: VariableChange,
): readonly RemedyRequest[] {
  const { [name]: _replaced, ...others } = secret?.data ?? {};
  const own = workload.controller?.metadata?.labels ?? {};
  const metadata = {
    name: `${prefixOf(workload)}${suffix}`,
    labels: { [PROJECT_LABEL]: own[PROJECT_LABEL], [SERVICE_LABEL]: own[SERVICE_LABEL] },
  };
  const data = { ...others, ...(value !== undefined && { [name]: base64(value) }) };
  const current = variablesSecretOf(workload, container);
  const label = `Changing ${name}`;
  return [
    {
      label,
      method: 'POST',
      path: `/api/v1/namespaces/${workload.namespace}/secrets`,
      body: { apiVersion: 'v1', kind: 'Secret', metadata, data },
    },
    containerPatch(workload, container, label, {
      envFrom: [
        { secretRef: { name: metadata.name } },
        ...(container.envFrom ?? []).filter(
          ({ secretRef }) => current === undefined || secretRef?.name !== current,
        ),
      ],
    }),
  ];
}
