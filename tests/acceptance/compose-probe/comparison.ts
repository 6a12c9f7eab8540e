// Compares the probe's dumps under Docker and under Skein, and finds the differences that are not listed. Pure.

import type { ComposeService } from '../../../cli/compose/project.ts';
import { LAPTOP } from '../site.ts';
import { ABSENT, DIFFERENCES, type Difference, type ListedDifference } from './differences.ts';
import { namesOf } from './override.ts';
import { omittedServices, type EngineRun, type ProjectRun } from './runs.ts';

type Dump = ReadonlyMap<string, string>;

const escaped = (text: string): string => text.replaceAll(/[^\w]/g, String.raw`\$&`);

/** Replaces what is arbitrary: addresses, and generated host names. Replicas and restarts repeat their lines. */
function dumpOf({ log, machineAddress }: EngineRun, key: string, service: ComposeService): Dump {
  const lines = [...log.matchAll(new RegExp(`probe\t${escaped(key)}\t([^\t\n]*)\t(.*)`, 'g'))].map(
    ([, name, value]) => [name!.trim(), value!.trim()] as const,
  );
  const valuesOf = (wanted: string): readonly string[] =>
    lines.filter(([name]) => name === wanted).map(([, value]) => value);
  const own = valuesOf('own address');
  const generated = service.hostname === undefined ? valuesOf('host name') : [];
  const nameAddress = (address: string): string => {
    if (address.startsWith('127.')) return address;
    if (address === LAPTOP) return 'LAPTOP';
    if (address === machineAddress) return 'MACHINE';
    return own.includes(address) ? 'OWN_ADDRESS' : 'OTHER_ADDRESS';
  };
  const withoutHostName = (text: string): string =>
    generated.reduce(
      (rest, name) =>
        rest.replaceAll(
          new RegExp(String.raw`(?<![\w.-])${escaped(name)}(?![\w-])`, 'g'),
          'GENERATED_NAME',
        ),
      text,
    );
  const normalised = (name: string, value: string): readonly [string, string] => {
    if (name.startsWith('env ') && own.includes(value)) return [name, nameAddress(value)];
    if (name === 'network interfaces' && service.network_mode === 'host') return [name, 'MACHINE'];
    if (name === 'env HOSTNAME') return [name, withoutHostName(value)];
    if (!/^(host|hosts|resolv\.conf|own|request|published) /.test(name)) return [name, value];
    const plain = value
      .replaceAll(/\[::ffff:([\d.]+)\]/g, '$1')
      .replaceAll(/\b\d+(\.\d+){3}\b/g, nameAddress);
    return name.startsWith('host')
      ? [withoutHostName(name), withoutHostName(plain)]
      : [name, plain];
  };
  const groups = Map.groupBy(
    lines.map(([name, value]) => normalised(name, value)),
    ([name]) => name,
  );
  return new Map(
    [...groups].map(([name, entries]) => [
      name,
      [...new Set(entries.map(([, value]) => value))].toSorted().join(' | '),
    ]),
  );
}

/** The services that Skein's plan omits are not compared, and neither are their names. */
export function differencesOf({ model, docker, skein }: ProjectRun): readonly Difference[] {
  const omitted = omittedServices(skein.up.output);
  const names = namesOf(model);
  const isCompared = (key: string): boolean =>
    !/^(dns|request) /.test(key) || !omitted.includes(names.get(key.split(' ').at(-1)!) ?? '');
  return Object.entries(model.services)
    .filter(([service]) => !omitted.includes(service))
    .flatMap(([service, definition]) => {
      const [ofDocker, ofSkein] = [
        dumpOf(docker, service, definition),
        dumpOf(skein, service, definition),
      ];
      const keys =
        ofDocker.has('done') && ofSkein.has('done')
          ? new Set([...ofDocker.keys(), ...ofSkein.keys()])
          : ['done'];
      return [...keys]
        .filter(isCompared)
        .map((key) => ({
          service,
          key,
          docker: ofDocker.get(key) ?? ABSENT,
          skein: ofSkein.get(key) ?? ABSENT,
        }))
        .filter(
          (one) =>
            one.docker !== one.skein ||
            (one.key === 'done' && one.skein === ABSENT && definition.deploy?.replicas !== 0),
        );
    });
}

const matches = (pattern: string | RegExp, text: string): boolean =>
  typeof pattern === 'string' ? pattern === text : pattern.test(text);

/** The entry that explains a difference. An entry with a warning counts only if the deployment gave it for that service. */
export function entryFor(
  { model, tasks, skein }: ProjectRun,
  difference: Difference,
): ListedDifference | undefined {
  const warnings = skein.up.output
    .split('\n')
    .filter(
      (line) =>
        /^Warning: \S+ \S+:\d+: /.test(line) && line.includes(`services.${difference.service}.`),
    );
  const named = namesOf(model).get(difference.key.split(' ').at(-1)!) ?? '';
  const networksOf = (key: string): readonly string[] =>
    Object.keys(model.services[key]?.networks ?? {});
  const target = {
    isTask: tasks.includes(named),
    sharesNetwork: networksOf(named).some((one) => networksOf(difference.service).includes(one)),
    isInHostNetwork: model.services[named]?.network_mode === 'host',
  };
  return DIFFERENCES.find(
    (entry) =>
      matches(entry.key, difference.key) &&
      matches(entry.docker, difference.docker) &&
      matches(entry.skein, difference.skein) &&
      (entry.appliesTo?.(model.services[difference.service]!, difference, target) ?? true) &&
      (entry.warning === undefined || warnings.some((line) => entry.warning!.test(line))),
  );
}

/** One line for each difference, with all the services that have it. */
export function describeDifferences(differences: readonly Difference[]): readonly string[] {
  const groups = Map.groupBy(
    differences,
    ({ key, docker, skein }) => `${key}: Docker ${docker}; Skein ${skein}`,
  );
  return [...groups].map(
    ([text, group]) => `${text} (${group.map(({ service }) => service).join(', ')})`,
  );
}
