// Explains a container's failure from its last log lines, by checking what they name against the objects. Pure.

import { withoutEndSlashes } from '../../objects/ingress/http-routes.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { connectionCause, type Cause, type Suspect } from './connection-causes.ts';
import { knownErrorCause, localListenerCause } from './known-errors.ts';
import { containerOf, mountedFiles, specCause } from './spec-causes.ts';
import { variablesOf } from './symptoms/dependencies.ts';
import { ownerOfPod } from './symptoms/owners.ts';
import { editRemedy, templateRemedy } from './symptoms/remedies.ts';
import type { Observations, Symptom } from './symptoms/symptom.ts';

const PATH = /(?<![\w:/.])(?:\/[\w.@+-]+)+/g;
const VARIABLE = /\b[A-Z][A-Z\d]*(?:_[A-Z\d]+)+\b/g;
const DENIED = /permission denied|EACCES|operation not permitted/i;
const READ_ONLY = /read-only file system|EROFS/i;
const ABSENT = /no such file|ENOENT|not found|does not exist|directory index of/i;

function pathCause(
  suspect: Suspect,
  line: string,
  path: string,
  view: ObjectView,
): Cause | undefined {
  const {
    owner,
    pod: { spec },
  } = suspect;
  const { volumeMounts = [], securityContext } = containerOf(suspect) ?? {};
  const mount = volumeMounts
    .filter(({ mountPath }) => `${path}/`.startsWith(`${withoutEndSlashes(mountPath)}/`))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length)[0];
  const volume = spec?.volumes?.find(({ name }) => name === mount?.name);
  const files = volume?.secret ?? volume?.configMap ?? volume?.projected;
  const inVolume = `${path} is in the volume ${volume?.name}`;
  if (
    READ_ONLY.test(line) &&
    (volume !== undefined || securityContext?.readOnlyRootFilesystem === true)
  )
    return {
      why:
        volume === undefined
          ? `it writes to ${path}, but has readOnlyRootFilesystem`
          : `${inVolume}, which is read-only${files ? ', as all files of Secrets and ConfigMaps are' : ''}`,
      remedies: [
        editRemedy(
          'Mount a writable volume there, such as an emptyDir, or let the program write elsewhere',
          owner,
        ),
      ],
    };
  if (volume === undefined) return undefined;
  const user = securityContext?.runAsUser ?? spec?.securityContext?.runAsUser;
  if (
    DENIED.test(line) &&
    !/\bexec\b|\.sh\b/.test(line) &&
    user !== 0 &&
    spec?.securityContext?.fsGroup === undefined &&
    volume.hostPath === undefined
  ) {
    const mode =
      files?.defaultMode === undefined
        ? ''
        : ` and have the mode 0${files.defaultMode.toString(8)}`;
    const fsGroup = securityContext?.runAsGroup ?? spec?.securityContext?.runAsGroup ?? user;
    return {
      why: `${inVolume}, whose files belong to another user${mode}, and the pod${user === undefined ? '' : `, which runs as user ${user},`} has no fsGroup`,
      remedies: [
        fsGroup === undefined
          ? editRemedy("Set securityContext.fsGroup to the group of the image's user", owner)
          : templateRemedy(
              `Give the volumes to the group ${fsGroup}`,
              `Set fsGroup ${fsGroup}`,
              owner,
              { securityContext: { fsGroup } },
            ),
      ],
    };
  }
  const mounted = mountedFiles(suspect, view).find((one) => one.mount === mount);
  const file = mount!.subPath ?? path.slice(withoutEndSlashes(mount!.mountPath).length + 1);
  if (mounted?.files.has(file) === true) {
    const isExecutable = ((files?.defaultMode ?? 0) & 0o111) !== 0;
    return DENIED.test(line) && !isExecutable
      ? {
          why: `${inVolume}, whose files are not executable`,
          remedies: [editRemedy('Give the volume defaultMode: 0755', owner)],
        }
      : undefined;
  }
  return ABSENT.test(line)
    ? {
        why: `${inVolume}, which hides what the image has at ${mount!.mountPath}${files ? '' : ', and starts empty'}`,
        remedies: [
          editRemedy(
            files
              ? 'Add the file, or mount single files with subPath'
              : 'Copy the files into the volume with an init container, or mount it elsewhere',
            owner,
          ),
        ],
      }
    : undefined;
}

function fileCause(suspect: Suspect, view: ObjectView): Cause | undefined {
  for (const line of suspect.lines.toReversed()) {
    for (const [path] of line.matchAll(PATH)) {
      const cause = pathCause(suspect, line, path, view);
      if (cause !== undefined) return cause;
    }
  }
  return undefined;
}

function variableCause({ owner, pod, lines }: Suspect, { view }: Observations): Cause | undefined {
  const variables = variablesOf(pod, view);
  for (const line of lines.toReversed()) {
    for (const [name] of line.matchAll(VARIABLE)) {
      const variable = variables.find((one) => one.name === name);
      if (variable !== undefined && /error|invalid|fatal|must|need/i.test(line))
        return {
          why: `its log complains about the variable ${name}`,
          remedies: [editRemedy(`Correct ${name}`, variable.source ?? owner)],
        };
      if (
        variable === undefined &&
        /missing|required|not set|not defined|undefined|KeyError|must specify/i.test(line)
      )
        return {
          why: `its log asks for ${name}, and it has no such variable`,
          remedies: [editRemedy(`Set the variable ${name}`, owner)],
        };
    }
  }
  return undefined;
}

export const reportsAbsence = (line: string): boolean =>
  ABSENT.test(line) && line.search(PATH) >= 0;

export const logCause = (suspect: Suspect, seen: Observations): Cause | undefined =>
  specCause(suspect, seen.view) ??
  connectionCause(suspect, seen) ??
  knownErrorCause(suspect) ??
  fileCause(suspect, seen.view) ??
  variableCause(suspect, seen);

/** The finding with the cause that these lines of its container's log show, if they show one. */
export function withLogCause(
  finding: Symptom,
  lines: readonly string[],
  seen: Observations,
): Symptom {
  const { log } = finding;
  const pod = log && 'uid' in log ? seen.view.getByUid('Pod', log.uid) : undefined;
  const owner = pod && ownerOfPod(pod, seen.view);
  if (pod === undefined || owner === undefined || log === undefined || 'job' in log) return finding;
  const suspect = { owner, pod, container: log.container, lines };
  const isRefusing = finding.evidence?.some((one) => /refused/.test(one.lines.join())) === true;
  const cause = (isRefusing ? localListenerCause(suspect) : undefined) ?? logCause(suspect, seen);
  // The general advice to edit the workload gives way to the specific one.
  const others = finding.remedies.filter(({ edit }) => edit === undefined);
  if (cause !== undefined)
    return {
      ...finding,
      isUnexplained: false,
      why: finding.why === undefined ? cause.why : `${finding.why}: ${cause.why}`,
      remedies: [...cause.remedies, ...others],
    };
  const isUnexplained = finding.remedies[0]?.command?.startsWith('skein logs') === true;
  return isUnexplained ? { ...finding, isUnexplained } : finding;
}
