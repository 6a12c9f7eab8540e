// The Compose projects that the probe runs in: both sets of applications, or those of a further folder.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { casesFolder } from '../../consensus/raft/datadriven.ts';
import { APPLICATION_GROUPS, type Application } from '../compose-apps/applications.ts';

export interface ProbedProject extends Pick<
  Application,
  'name' | 'setUp' | 'files' | 'flags' | 'tasks'
> {
  readonly folder: string;
  /** A further Compose file, with the one edit that Skein's refusal spells out. */
  readonly edit?: string;
}

type Settings = Omit<ProbedProject, 'name' | 'folder'>;

const REPLACE_PROXY = 'x-skein: { replace_proxy: true }\n';

const SECOND_SET: Readonly<Record<string, Settings>> = {
  'cookiecutter-django': { flags: '-f docker-compose.production.yml' },
  'django-nginx': { flags: '-f docker-compose.prod.yml' },
  'fastapi-template': { flags: '-f compose.yml -f compose.deploy.yml', edit: REPLACE_PROXY },
  'keycloak-traefik': {
    flags: '-f keycloak-traefik-letsencrypt-docker-compose.yml',
    edit: REPLACE_PROXY,
  },
  laravel: { flags: '-f compose.prod.yaml' },
  plane: { flags: '--env-file variables.env', tasks: ['migrator'] },
  'voting-app': { flags: '-f docker-compose.images.yml' },
};

export const SET_FOLDERS: readonly string[] = ['compose-apps', 'compose-apps-2'].map((name) =>
  join(casesFolder(), name),
);

function projectsIn(
  parent: string,
  settingsOf: (name: string, folder: string) => Settings | undefined,
): readonly ProbedProject[] {
  if (!existsSync(parent)) return [];
  return readdirSync(parent, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => ({
      ...settingsOf(name, join(parent, name)),
      name,
      folder: join(parent, name),
    }));
}

function readSettings(folder: string): Settings {
  const read = (name: string): string =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : '';
  return {
    flags: read('probe-flags').trim(),
    tasks: read('probe-tasks').match(/\S+/g) ?? [],
    edit: read('probe-edit'),
  };
}

export function selectedProjects(): readonly ProbedProject[] {
  const further = process.env['SKEIN_PROBE_PROJECTS'];
  const known = (name: string): Settings | undefined =>
    APPLICATION_GROUPS.flat().find((application) => application.name === name) ?? SECOND_SET[name];
  const projects =
    further === undefined
      ? SET_FOLDERS.flatMap((parent) => projectsIn(parent, known))
      : projectsIn(further, (_, folder) => readSettings(folder));
  const names = process.env['SKEIN_COMPOSE_APPS']?.split(',');
  return names?.flatMap((wanted) => projects.filter(({ name }) => name === wanted)) ?? projects;
}
