// Validates a pod's containers.

import type { Container, ContainerPort, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { duplicate, forbidden, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, optionalName, requiredName } from '../rules/field-rules.ts';
import { labelProblems, portNameProblems, portProblems } from '../../values/name-rules.ts';
import { validateDevices, validateMounts, volumesOf, type Volumes } from './mount-validation.ts';
import { validateLifecycle, validateProbes } from './probe-validation.ts';
import { validateResources } from './resource-validation.ts';
import { validateRestarts } from './restart-validation.ts';
import { validateContainerSecurity } from './security-validation.ts';
import { validateEnvFrom, validateVariable } from './variable-validation.ts';

type Errors = readonly FieldError[];

/** Validates all containers of a spec: each by itself, and that names and host ports are unique. */
export function validateContainers(spec: Readonly<PodSpec>, path: string): Errors {
  const containers = spec.containers ?? [];
  const initContainers = spec.initContainers ?? [];
  const volumes = volumesOf(spec.volumes);
  const one = (container: Container, at: string): Errors => [
    ...validateContainer(container, at, volumes),
    ...validateRestarts(container, at),
    ...validateHostNetwork(spec, container, at),
  ];
  return [
    ...(containers.length === 0 ? [required(`${path}.containers`)] : []),
    ...containers.flatMap((container, i) => one(container, `${path}.containers[${i}]`)),
    ...initContainers.flatMap((container, i) => one(container, `${path}.initContainers[${i}]`)),
    ...initContainers.flatMap((container, i) =>
      validateInitContainer(container, `${path}.initContainers[${i}]`),
    ),
    ...repeatedNames([
      ...containers.map(({ name }, i) => [name, `${path}.containers[${i}].name`] as const),
      ...initContainers.map(({ name }, i) => [name, `${path}.initContainers[${i}].name`] as const),
    ]),
    ...repeatedHostPorts(containers, `${path}.containers`),
    // Init containers run one after the other, so they may use the same host ports.
    ...initContainers.flatMap((container) =>
      repeatedHostPorts([container], `${path}.initContainers`),
    ),
  ];
}

/** In templates the image may be blank as a placeholder; in pods it may not. */
export const validateImages = ({ containers, initContainers }: Readonly<PodSpec>): Errors =>
  Object.entries({ containers, initContainers }).flatMap(([field, list]) =>
    (list ?? []).flatMap(({ image = '' }, i) =>
      image.trim() === image
        ? []
        : [
            invalid(
              `spec.${field}[${i}].image`,
              image,
              'must not have leading or trailing whitespace',
            ),
          ],
    ),
  );

/** The rules for all kinds of containers. */
export function validateContainer(
  container: Readonly<Container>,
  path: string,
  volumes: Volumes,
): Errors {
  return [
    ...requiredName(`${path}.name`, container.name, labelProblems),
    ...((container.image ?? '') === '' ? [required(`${path}.image`)] : []),
    ...validateContainerSecurity(container.securityContext, `${path}.securityContext`),
    ...oneOf(`${path}.imagePullPolicy`, container.imagePullPolicy, [
      'Always',
      'IfNotPresent',
      'Never',
    ]),
    ...oneOf(`${path}.terminationMessagePolicy`, container.terminationMessagePolicy, [
      'FallbackToLogsOnError',
      'File',
    ]),
    ...validatePorts(container.ports, `${path}.ports`),
    ...(container.env ?? []).flatMap((one, i) => validateVariable(one, `${path}.env[${i}]`)),
    ...validateEnvFrom(container.envFrom, `${path}.envFrom`),
    ...validateMounts(container, volumes, `${path}.volumeMounts`),
    ...validateDevices(container, volumes, `${path}.volumeDevices`),
    ...validateResources(container.resources, `${path}.resources`),
    ...validateProbes(container, path),
    ...validateLifecycle(container.lifecycle, `${path}.lifecycle`),
  ];
}

/** Among init containers, only sidecars (restartPolicy Always) may have probes and lifecycle hooks. */
function validateInitContainer(container: Readonly<Container>, path: string): Errors {
  if (container.restartPolicy === 'Always') return [];
  const errors: FieldError[] = [];
  for (const field of ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const) {
    if (container[field] === undefined) continue;
    const detail = 'may not be set for init containers without restartPolicy=Always';
    errors.push(forbidden(`${path}.${field}`, detail));
  }
  return errors;
}

function validatePorts(ports: readonly ContainerPort[] | undefined, path: string): Errors {
  const errors: FieldError[] = [];
  const names = new Set<string>();
  for (const [i, { name = '', containerPort, hostPort, protocol }] of (ports ?? []).entries()) {
    const at = `${path}[${i}]`;
    errors.push(...optionalName(`${at}.name`, name, portNameProblems));
    if (name !== '' && names.has(name)) errors.push(duplicate(`${at}.name`, name));
    names.add(name);
    if (containerPort === undefined || containerPort === 0) {
      errors.push(required(`${at}.containerPort`));
    } else {
      errors.push(
        ...invalidBecause(`${at}.containerPort`, containerPort, portProblems(containerPort)),
      );
    }
    if (hostPort !== undefined && hostPort !== 0) {
      errors.push(...invalidBecause(`${at}.hostPort`, hostPort, portProblems(hostPort)));
    }
    errors.push(...oneOf(`${at}.protocol`, protocol, ['SCTP', 'TCP', 'UDP']));
  }
  return errors;
}

function validateHostNetwork(spec: Readonly<PodSpec>, container: Container, path: string): Errors {
  if (spec.hostNetwork !== true) return [];
  return (container.ports ?? []).flatMap(({ containerPort, hostPort }, i) =>
    hostPort === undefined || hostPort === containerPort
      ? []
      : [
          invalid(
            `${path}.ports[${i}].hostPort`,
            hostPort,
            'must match `containerPort` when `hostNetwork` is true',
          ),
        ],
  );
}

function repeatedNames(named: readonly (readonly [string, string])[]): Errors {
  const seen = new Set<string>();
  return named.flatMap(([name, path]) => {
    if (name !== '' && seen.has(name)) return [duplicate(path, name)];
    seen.add(name);
    return [];
  });
}

/** Containers that run at the same time cannot use the same host port. */
function repeatedHostPorts(containers: readonly Container[], path: string): Errors {
  const seen = new Set<string>();
  return containers.flatMap(({ ports }, i) =>
    (ports ?? []).flatMap(({ hostPort = 0, hostIP = '', protocol }, j) => {
      const mark = `${protocol}/${hostIP}/${hostPort}`;
      if (hostPort !== 0 && seen.has(mark)) {
        return [duplicate(`${path}[${i}].ports[${j}].hostPort`, mark)];
      }
      seen.add(mark);
      return [];
    }),
  );
}
