// The owner's operations on the project and its volume.

import { NAMESPACE } from '../applications.ts';
import {
  hasRoomForClaim,
  IN_NAMESPACE,
  insist,
  isDatabaseFree,
  mayStop,
  START_SECONDS,
} from './database-steps.ts';
import {
  CLAIM,
  RENAMED_FILE,
  VERSION_LABEL,
  writeProject,
  writeRenamedVolume,
} from './project-files.ts';
import {
  alternativesTo,
  chooseMachine,
  databaseZone,
  installedMachines,
  installedZones,
  zoneFlag,
  type PlanOperation,
  type ProjectOwner,
} from './project-owner.ts';

async function unlessWriting(owner: ProjectOwner): Promise<string | undefined> {
  const isFine = !isDatabaseFree(owner) || (await owner.database.writesWithin(START_SECONDS));
  return isFine ? undefined : 'the database does not run';
}

/** The version in the service's Deployment. Undefined for a working database, which has none. */
async function appliedVersion(owner: ProjectOwner, service: string): Promise<number | undefined> {
  const deployments = await owner.list(databaseZone(owner), 'deployments');
  const { spec } = deployments.find(({ metadata }) => metadata?.name === service) ?? {};
  const version = spec?.template.metadata?.annotations?.[VERSION_LABEL];
  return version === undefined ? undefined : Number(version);
}

/** `deploy`, or `deploy SERVICE` for a version in which that service keeps exiting. */
const deploy: PlanOperation = (owner, [broken]) => {
  const { project, parts } = owner;
  if (project.isStopped || (broken !== undefined && project.workingVersion === undefined))
    return undefined;
  const number = ++project.lastVersion;
  return {
    line: 'deploy --timeout 90s',
    isEveryday: true,
    isPlanned: true,
    isObsolete: () => number !== project.lastVersion,
    prepare: async () => {
      const survive = parts.includes('declared') ? project.reachedGoal : undefined;
      writeProject(owner, parts, { number, broken, survive });
      project.mayBeBroken ||= broken !== undefined;
      return true;
    },
    isPossible: () => broken === undefined && owner.cordoned.size === 0,
    brokenPromise: async () => {
      if (broken !== undefined) return `${broken} keeps exiting`;
      if ((await appliedVersion(owner, 'web')) !== number) return 'web has another version';
      return owner.services.machinesOf('web').length === 0
        ? 'web does not run'
        : unlessWriting(owner);
    },
    brokenRefusal: async () =>
      broken !== undefined && (await appliedVersion(owner, broken)) === number
        ? `the broken version of ${broken} stays applied`
        : undefined,
    finish: (isDone) => {
      if (!isDone || number !== project.lastVersion) return;
      project.workingVersion = number;
      project.mayBeBroken = false;
    },
  };
};

const rollBack: PlanOperation = (owner) =>
  owner.project.isStopped
    ? undefined
    : {
        line: 'compose rollback',
        isPlanned: true,
        isPossible: () => false,
        brokenPromise: () => unlessWriting(owner),
      };

/** Deploys a file in which the volume was renamed by mistake, which must be refused. */
const renameVolume: PlanOperation = (owner) =>
  owner.project.isStopped || owner.project.workingVersion === undefined
    ? undefined
    : {
        line: `deploy -f ${RENAMED_FILE} --timeout 90s`,
        isObsolete: () => owner.project.isStopped,
        prepare: async () => {
          writeRenamedVolume(owner.home);
          return true;
        },
        isPossible: () => false,
        brokenPromise: async () => 'the database has got an empty volume',
      };

/** Asks for a second replica of the database, which must be refused. */
const scaleDatabase: PlanOperation = (owner) =>
  owner.project.isStopped || owner.project.workingVersion === undefined
    ? undefined
    : {
        line: `scale deployment/db --replicas 2 ${IN_NAMESPACE}`,
        isObsolete: () => owner.project.isStopped,
        isPossible: () => false,
        brokenPromise: async () => 'the database has got a second replica',
      };

const CLASS_OF_GOAL = { machine: 'replicated', zone: 'geo-replicated' } as const;

/** `protect machine`, or `protect zone` */
const protect: PlanOperation = (owner, [word]) => {
  const { project } = owner;
  const goal = word === 'zone' ? 'zone' : 'machine';
  if (project.isStopped || (project.goal !== 'nothing' && project.goal !== goal)) return undefined;
  const hasRoom = (): boolean =>
    goal === 'zone'
      ? installedZones(owner).length === 3
      : owner.canReplicate && installedMachines(owner, databaseZone(owner)).length >= 3;
  const previousGoal = project.goal;
  project.goal = goal;
  return {
    line: `protect ${NAMESPACE} --survive ${goal}`,
    isPlanned: true,
    isPossible: () => hasRoom() && isDatabaseFree(owner) && !owner.parts.includes('single'),
    brokenPromise: async () => {
      const claims = await owner.list(databaseZone(owner), 'persistentvolumeclaims');
      const className = claims.find(({ metadata }) => metadata?.name === CLAIM)?.spec
        ?.storageClassName;
      return className === CLASS_OF_GOAL[goal]
        ? unlessWriting(owner)
        : `the claim has the class ${className}`;
    },
    finish: (isDone) => {
      if (isDone) project.reachedGoal = goal;
      else if (!hasRoom()) project.goal = previousGoal;
    },
  };
};

const moveVolume: PlanOperation = (owner, [word]) => {
  const [source, target] = [owner.database.lastMachine(), chooseMachine(owner, word)];
  if (source === undefined || target === undefined || owner.project.isStopped) return undefined;
  const isLocal = (): boolean => owner.project.goal === 'nothing';
  return {
    line: `volumes move ${CLAIM} --to ${target.name} ${IN_NAMESPACE}${zoneFlag(target.zone)}`,
    isPlanned: true,
    isPossible: () =>
      isLocal() &&
      isDatabaseFree(owner) &&
      // A run that was cut short may have moved it.
      [source, target].some((machine) => machine === owner.database.lastMachine()) &&
      alternativesTo(owner, source).includes(target),
    brokenPromise: async () => {
      const why = await unlessWriting(owner);
      const isElsewhere =
        isLocal() && isDatabaseFree(owner) && owner.database.lastMachine() !== target;
      return why ?? (isElsewhere ? `the database runs on ${owner.database.machine()}` : undefined);
    },
  };
};

const moveToZone: PlanOperation = (owner, [zone = '']) => {
  if (owner.project.goal !== 'zone' || !installedZones(owner).includes(zone)) return undefined;
  return {
    line: `move ${NAMESPACE} --to ${zone}`,
    isPlanned: true,
    isPossible: () => false,
    brokenPromise: async () => {
      const why = await unlessWriting(owner);
      const isElsewhere = isDatabaseFree(owner) && databaseZone(owner) !== zone;
      return why ?? (isElsewhere ? `the database runs in ${databaseZone(owner)}` : undefined);
    },
  };
};

/** `restart SERVICE` */
const restart: PlanOperation = (owner, [service]) =>
  owner.project.isStopped
    ? undefined
    : {
        line: `compose restart ${service}`,
        isPlanned: true,
        isPossible: () => isDatabaseFree(owner),
        brokenPromise: () => unlessWriting(owner),
      };

/** Deploys the present files again. */
async function bringUp({ skein, remedies, project }: ProjectOwner): Promise<void> {
  const line = 'compose up --timeout 90s';
  if (!(await skein(line)).isDone) remedies.add(line);
  project.isStopped = project.isDown = false;
}

/** `down`, or `down undeploy`: removes the services, and deploys them again. */
const takeDown: PlanOperation = (owner, [command = 'compose down']) => {
  const { project, services } = owner;
  if (!mayStop(owner)) return undefined;
  project.isStopped = project.isDown = true;
  return {
    line: command,
    isPossible: () => true,
    brokenPromise: async () => {
      const running = ['db', 'web'].find((service) => services.machinesOf(service).length > 0);
      return running && `${running} still runs`;
    },
    finish: () => bringUp(owner),
  };
};

/** Deletes the project with its volume by mistake, and gets both back. */
const erase: PlanOperation = (owner) => {
  const { project } = owner;
  if (!mayStop(owner) || !hasRoomForClaim(owner)) return undefined;
  project.isStopped = project.isDown = project.isInTrash = true;
  let isDeleted = false;
  return {
    line: `volumes undelete ${CLAIM} ${IN_NAMESPACE}`,
    prepare: async () => {
      if (!isDeleted) await insist(owner, 'compose down -v');
      isDeleted = true;
      return true;
    },
    isPossible: () => true,
    finish: async () => {
      project.isInTrash = false;
      await bringUp(owner);
    },
  };
};

export const PROJECT_OPERATIONS: Readonly<Record<string, PlanOperation>> = {
  deploy,
  rollback: rollBack,
  'rename-volume': renameVolume,
  'scale-db': scaleDatabase,
  protect,
  'move-volume': moveVolume,
  move: moveToZone,
  restart,
  down: takeDown,
  erase,
};
