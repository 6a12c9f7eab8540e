// The kernel that a machine boots next, and whether it has the modules that the machine's volumes need. Pure.

import { z } from 'zod';
import type { ObjectView } from '../objects.ts';
import { isGeoVolume, nodeOfGeoVolume } from './geo-volumes.ts';
import { isReplicated, nodesWithReplicas } from './replicated-volumes.ts';

/** A module that is loaded now, and that the next kernel lacks. */
export const lostModuleSchema = z.object({
  module: z.string().max(32),
  release: z.string().max(128),
  remedy: z.string().max(512),
});
export type LostModule = Readonly<z.infer<typeof lostModuleSchema>>;

export interface BootFiles {
  /** `uname -r`. */
  readonly running: string;
  /** The releases that have an image in /boot. */
  readonly installed: readonly string[];
  /** The contents of grub.cfg and grubenv; empty without GRUB. */
  readonly grubConfig: string;
  readonly grubEnvironment: string;
}

/** Such as `generic` or `cloud-amd64`. */
export const kernelFlavour = (release: string): string =>
  /-([a-z][a-z0-9-]*)$/.exec(release)?.[1] ?? '';

/** GRUB's default entry: a title, an id, or a position such as `1>2`. */
function grubEntry({ grubConfig, grubEnvironment }: BootFiles): string {
  const saved = (name: string): string =>
    new RegExp(`^${name}=(.*)$`, 'm').exec(grubEnvironment)?.[1] ?? '';
  const configured = [...grubConfig.matchAll(/^\s*set default="?([^"\n]*)/gm)].at(-1)?.[1] ?? '';
  const usual = configured.includes('saved_entry') ? saved('saved_entry') : configured;
  return saved('next_entry') || usual || '0';
}

/** Undefined if that is unknown, as on a machine whose kernel comes from its host. */
export function nextKernelRelease(files: BootFiles): string | undefined {
  const { running, installed, grubConfig } = files;
  const menu = [...grubConfig.matchAll(/^\s*linux\w*\s+\S*\/vmlinu[xz]-(\S+)/gm)].map(
    ([, release]) => release!,
  );
  const entry = grubEntry(files);
  const [named] = installed
    .filter((release) => entry.includes(release))
    .toSorted((a, b) => b.length - a.length);
  if (named !== undefined) return named;
  if (menu.length > 0) {
    // The first entry is followed by one submenu with all kernels.
    const position = /^1>(\d+)$/.exec(entry)?.[1];
    if (position !== undefined) return menu[1 + Number(position)];
    return entry === '0' || entry.startsWith('gnulinux-simple') ? menu[0] : undefined;
  }
  if (!installed.includes(running)) return undefined;
  return installed
    .filter((release) => kernelFlavour(release) === kernelFlavour(running))
    .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .at(-1);
}

/** Those of the modules that volumes on this node need. */
export function neededByVolumes(
  view: Pick<ObjectView, 'list'>,
  node: string,
  lost: readonly LostModule[],
): readonly LostModule[] {
  return lost.filter(({ module }) =>
    view
      .list('PersistentVolume')
      .some((volume) =>
        module === 'drbd'
          ? isReplicated(volume) && nodesWithReplicas(volume).includes(node)
          : isGeoVolume(volume) && nodeOfGeoVolume(volume) === node,
      ),
  );
}

export const lostModuleText = ({ module, release }: LostModule): string =>
  `next kernel, ${release}, lacks the module ${module}, which its volumes need`;
