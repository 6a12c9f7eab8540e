// Applies `--user` and `--volume` of `compose run` to the project, as if its file had them.

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { wrongUsage } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import type { ComposeMount, ComposeProject, ComposeService } from './project.ts';
import type { RunFolder } from './run-folders.ts';
import { containerPath } from './translate/extension.ts';

export const withService = (
  project: ComposeProject,
  key: string,
  changes: Partial<ComposeService>,
): ComposeProject => ({
  ...project,
  model: {
    ...project.model,
    services: { ...project.model.services, [key]: { ...project.model.services[key], ...changes } },
  },
});

export interface RunMounts {
  readonly project: ComposeProject;
  readonly folders: readonly RunFolder[];
}

/** Each of `given` is `SOURCE:TARGET[:ro]`, with a volume of the project or a path of this computer. */
export function withMounts(
  terminal: Terminal,
  start: ComposeProject,
  key: string,
  given: readonly string[],
): RunMounts {
  let project = start;
  const folders: RunFolder[] = [];
  for (const text of given) {
    const [, source = '', path, options = ''] =
      /^([^:]+):(\/[^:]*)(?::([\w,]+))?$/.exec(text) ?? [];
    if (path === undefined)
      throw wrongUsage(`--volume ${text} is not SOURCE:/PATH or SOURCE:/PATH:ro.`);
    const target = containerPath(path);
    const isReadOnly = options.split(',').includes('ro');
    const add = (mount: Pick<ComposeMount, 'type' | 'source'>, read_only: boolean): void => {
      const others = (project.model.services[key]!.volumes ?? []).filter(
        (one) => containerPath(one.target) !== target,
      );
      project = withService(project, key, {
        volumes: [...others, { ...mount, target, read_only }],
      });
    };
    if (/^[./]/.test(source)) {
      const local = resolve(terminal.directory, source);
      if (statSync(local, { throwIfNoEntry: false })?.isDirectory() === false)
        add({ type: 'bind', source: local }, true);
      else folders.push({ source: local, target, isReadOnly });
      continue;
    }
    const { declaredVolumes, model, enabled } = project;
    const volume = Object.keys(declaredVolumes).find(
      (one) => one === source || declaredVolumes[one] === source,
    );
    if (volume === undefined)
      throw wrongUsage(
        `--volume ${text}: the project has no volume ${source}. Declare it under "volumes", or write ./${source} for a folder.`,
      );
    const definition = enabled.volumes?.[volume] ?? { name: declaredVolumes[volume]! };
    project = {
      ...project,
      model: { ...model, volumes: { ...model.volumes, [volume]: definition } },
    };
    add({ type: 'volume', source: volume }, isReadOnly);
  }
  return { project, folders };
}
