// Causes that a pod's own objects contain: a setting that is known to break programs, and a log line that fits it. Pure.

import type { Container, Volume, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { isPodActive } from '../../kinds/pod/pod-status.ts';
import type { Subject } from '../../objects/health/finding.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { closestTo } from '../../values/spelling.ts';
import type { Cause, Suspect } from './connection-causes.ts';
import { variablesOf } from './symptoms/dependencies.ts';
import { ownerOfPod } from './symptoms/owners.ts';
import { editRemedy, patchRemedy, templateRemedy } from './symptoms/remedies.ts';
import { createdMs, subjectText } from './symptoms/symptom.ts';
import { dataChangedMs } from '../../kinds/meta/data-changes.ts';

type Rule = (suspect: Suspect, text: string, view: ObjectView) => Cause | undefined;

export const containerOf = ({ pod: { spec }, container }: Suspect): Container | undefined =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].find(
    ({ name }) => name === container,
  );

export interface MountedFiles {
  readonly mount: VolumeMount;
  readonly source: Subject;
  /** The content of each file, by its name in the volume. */
  readonly files: ReadonlyMap<string, string>;
}

/** The mounts of ConfigMaps and Secrets that exist. */
export function mountedFiles(suspect: Suspect, view: ObjectView): readonly MountedFiles[] {
  const {
    metadata: { namespace },
    spec,
  } = suspect.pod;
  return (containerOf(suspect)?.volumeMounts ?? []).flatMap((mount) => {
    const { configMap, secret }: Partial<Volume> =
      spec?.volumes?.find(({ name }) => name === mount.name) ?? {};
    const source = {
      kind: secret ? 'Secret' : 'ConfigMap',
      namespace,
      name: secret?.secretName ?? configMap?.name ?? '',
    } as const;
    const object = view.get(source.kind as 'ConfigMap', namespace, source.name);
    if (object === undefined) return [];
    const data = { ...object.binaryData, ...object.data };
    const items =
      (secret ?? configMap)?.items ?? Object.keys(data).map((key) => ({ key, path: key }));
    const contentOf = (key: string): string =>
      secret ? Buffer.from(data[key] ?? '', 'base64').toString() : (data[key] ?? '');
    return { mount, source, files: new Map(items.map(({ key, path }) => [path, contentOf(key)])) };
  });
}

const missingSubPath: Rule = (suspect, text, view) => {
  for (const {
    mount: { mountPath, subPath = '' },
    source,
    files,
  } of mountedFiles(suspect, view)) {
    const names = [...files.keys()];
    const exists = names.some((name) => `${name}/`.startsWith(`${subPath}/`));
    if (subPath === '' || exists || !(text.includes(mountPath) || /is a directory/i.test(text)))
      continue;
    const meant = closestTo(subPath, names, (name) => name) ?? names[0];
    return {
      why: `its subPath is ${subPath}, but ${subjectText(source)} has no such key, so ${mountPath} is an empty directory`,
      remedies: [
        editRemedy(
          `Correct the subPath${meant === undefined ? '' : `, perhaps to ${meant}`}`,
          suspect.owner,
        ),
      ],
    };
  }
  return undefined;
};

const windowsScript: Rule = (suspect, text, view) => {
  for (const { source, files } of mountedFiles(suspect, view)) {
    const [name] =
      [...files].find(([file, content]) => /^#![^\n]*\r\n/.test(content) && text.includes(file)) ??
      [];
    if (name !== undefined)
      return {
        why: `${name} in ${subjectText(source)} has Windows line endings, so the name of its interpreter ends with a carriage return`,
        remedies: [editRemedy('Convert it to LF line endings, and restart the pods', source)],
      };
  }
  return undefined;
};

const unexpandedReference: Rule = (suspect, text) => {
  const { env = [], command = [], args = [] } = containerOf(suspect) ?? {};
  const [reference, name] = /\$\((\w+)\)/.exec(text) ?? [];
  if (reference === undefined) return undefined;
  const user = env.find(({ value }) => value?.includes(reference));
  if (user === undefined && ![...command, ...args].some((word) => word.includes(reference)))
    return undefined;
  const isLater = user !== undefined && env.some((one) => one.name === name);
  return {
    why: `${reference} in ${user?.name ?? 'its command'} is not expanded, because ${name} is ${isLater ? 'defined after it' : 'not defined'}`,
    remedies: [
      editRemedy(
        isLater ? `Move ${name} before ${user.name} in env` : `Define ${name}`,
        suspect.owner,
      ),
    ],
  };
};

const serviceLink: Rule = ({ owner, pod }, text, view) => {
  const addresses = [...text.matchAll(/tcp:\/\/([\d.]+):\d+/g)].map(([, address]) => address);
  const service = view
    .list('Service', owner.namespace)
    .find(({ spec }) => addresses.includes(spec?.clusterIP));
  if (service === undefined || pod.spec?.enableServiceLinks === false) return undefined;
  const name = `${service.metadata.name.toUpperCase().replaceAll('-', '_')}_PORT`;
  return {
    why: `because a Service is named ${service.metadata.name}, the pod gets ${name}=tcp://…, which the program takes for a setting of its own`,
    remedies: [
      templateRemedy('Turn off the variables for Services', 'Set enableServiceLinks false', owner, {
        enableServiceLinks: false,
      }),
    ],
  };
};

const missingToken: Rule = (suspect, text) => {
  const folder = '/secrets/kubernetes.io/serviceaccount';
  const isMounted = containerOf(suspect)?.volumeMounts?.some(({ mountPath }) =>
    mountPath.endsWith(folder),
  );
  if (!text.includes(folder) || isMounted === true) return undefined;
  const { automountServiceAccountToken, serviceAccountName } = suspect.pod.spec ?? {};
  return {
    why: `it needs a token for the API, but ${automountServiceAccountToken === false ? 'the pod' : `ServiceAccount ${serviceAccountName}`} has automountServiceAccountToken: false`,
    remedies: [
      templateRemedy('Mount the token', 'Mount the token', suspect.owner, {
        automountServiceAccountToken: true,
      }),
    ],
  };
};

const lockedVolume: Rule = ({ owner, pod }, text, view) => {
  if (!/\block(ed|file)?\b|already running|in use by|used by another/i.test(text)) return undefined;
  const claimsOf = (one: typeof pod): readonly string[] =>
    (one.spec?.volumes ?? []).flatMap(
      ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [],
    );
  const sharedWith = (one: typeof pod): string | undefined =>
    claimsOf(one).find((claim) => claimsOf(pod).includes(claim));
  const holder = view
    .list('Pod', owner.namespace)
    .find(
      (one) =>
        one.metadata.uid !== pod.metadata.uid && isPodActive(one) && sharedWith(one) !== undefined,
    );
  if (holder === undefined) return undefined;
  const isOwn = owner.kind === 'Deployment' && ownerOfPod(holder, view)?.name === owner.name;
  const isRollout =
    isOwn &&
    holder.metadata.labels?.['pod-template-hash'] !== pod.metadata.labels?.['pod-template-hash'];
  const why = `pod ${holder.metadata.name} uses the same claim ${sharedWith(holder)}, and has locked its data`;
  const strategy = { type: 'Recreate', rollingUpdate: null };
  return isRollout
    ? {
        why: `${why}; a rolling update stops it only when the new pod is ready`,
        remedies: [
          patchRemedy(
            'Stop the old pod before the new one starts',
            'Use the strategy Recreate',
            owner,
            { spec: { strategy } },
          ),
        ],
      }
    : {
        why,
        remedies: [
          editRemedy(
            'Run one replica, or give each pod a claim of its own, as a StatefulSet does',
            owner,
          ),
        ],
      };
};

const REFUSED_LOGIN =
  /password|authenticat|unauthori[sz]ed|denied for user|WRONGPASS|invalid.* (key|token)/i;

const trailingLineBreak: Rule = ({ pod }, text, view) => {
  const { name, source } =
    variablesOf(pod, view).find(({ value }) => /^[^\n]+\n$/.test(value)) ?? {};
  return source === undefined || !REFUSED_LOGIN.test(text)
    ? undefined
    : {
        why: `its credentials are refused, and its variable ${name} from ${subjectText(source)} ends with a line break`,
        remedies: [
          editRemedy(
            'Store the value without the line break, as `echo -n` prints it, and restart the pods',
            source,
          ),
        ],
      };
};

const refusedPassword: Rule = ({ owner, pod }, text, view) => {
  if (
    !/(password )?authentication failed|access denied for user|WRONGPASS|NOAUTH|invalid password/i.test(
      text,
    )
  )
    return undefined;
  const { name, source } = variablesOf(pod, view).find((one) => /PASS|PWD/.test(one.name)) ?? {};
  const object = source && view.get(source.kind as 'Secret', source.namespace, source.name);
  if (object !== undefined && dataChangedMs(object) > createdMs(object))
    return {
      why: `its password is refused, and ${subjectText(source!)} was changed. A database reads its password only when it initialises its volume`,
      remedies: [
        editRemedy(
          'Change the password inside the database too, or put the earlier one back',
          source!,
        ),
      ],
    };
  return {
    why: `the server refuses its credentials${name === undefined ? '' : `, which it has from ${name}`}`,
    remedies: [editRemedy('Use the user and password that the server has', source ?? owner)],
  };
};

const RULES: readonly Rule[] = [
  missingSubPath,
  windowsScript,
  unexpandedReference,
  serviceLink,
  missingToken,
  lockedVolume,
  trailingLineBreak,
  refusedPassword,
];

export function specCause(suspect: Suspect, view: ObjectView): Cause | undefined {
  const text = suspect.lines.join('\n');
  for (const rule of RULES) {
    const cause = rule(suspect, text, view);
    if (cause !== undefined) return cause;
  }
  return undefined;
}
