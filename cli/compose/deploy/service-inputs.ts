// The project's record of the input from which each workload of its versions was made.
//
// The record is a Secret, because a weak password could be guessed from a hash. It names a workload by its digest, and no
// workload refers to it. So storing it restarts nothing, and a workload that another release has deployed has no entry.

import type { AppService, RecordedService } from '../translate/context.ts';
import { digestOf } from '../translate/service-input.ts';
import type { ProjectObjects } from './project-objects.ts';
import { readRecords, recordMetadata, writeRecord } from './project-records.ts';
import { readVersions } from './versions.ts';

/** The hash of an input, by the digest of its workloads. */
type Inputs = Readonly<Record<string, string>>;

const workloadsOf = ({ workload, routes }: AppService): Omit<RecordedService, 'input'> => ({
  workload,
  further: routes.filter(({ kind }) => kind === 'CronJob'),
});

const keyOf = (service: AppService): string => digestOf(workloadsOf(service));

/** The services of the project's versions whose input is known. Newest first. */
async function knownServices(objects: ProjectObjects): Promise<readonly AppService[]> {
  const [versions, [inputs]] = await Promise.all([
    readVersions(objects),
    readRecords<Inputs | null>(objects, 'inputs'),
  ]);
  return versions
    .toReversed()
    .flatMap(({ services }) => services)
    .flatMap((service) => {
      const input = inputs?.[keyOf(service)];
      return input === undefined ? [] : { ...service, input };
    });
}

/** Newest first. */
export const readRecordedServices = async (
  objects: ProjectObjects,
): Promise<readonly RecordedService[]> =>
  (await knownServices(objects)).map((service) => ({
    ...workloadsOf(service),
    input: service.input!,
  }));

/** Call it once the version is recorded. Forgets the workloads that no version has any more. */
export async function recordInputs(
  objects: ProjectObjects,
  deployed: readonly AppService[],
): Promise<void> {
  const entries = [...(await knownServices(objects)), ...deployed]
    .filter(({ input }) => input !== undefined)
    .map((service) => [keyOf(service), service.input!] as const)
    .toSorted(([a], [b]) => a.localeCompare(b, 'en'));
  await writeRecord(objects, recordMetadata(objects, 'inputs'), Object.fromEntries(entries));
}
