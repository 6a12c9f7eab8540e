// The demo's summary: where the Service responds, what to try, and how to stop.

export interface DemoFacts {
  /** HOST:PORT of the service at each peer. */
  readonly addresses: readonly (readonly [peer: string, address: string])[];
  readonly victim: { readonly name: string; readonly pid: number };
  readonly directory: string;
  /** The command with which the user calls this program. */
  readonly skein: string;
}

type Try = readonly [command: string, what: string];

function summary(
  { addresses, directory }: DemoFacts,
  where: string,
  tries: readonly Try[],
): string {
  return [
    '',
    `The service hello answers ${where}:`,
    ...addresses.map(([peer, address]) => `  ${peer}   http://${address}`),
    '',
    'Try, in another terminal:',
    // A command has its line to itself, so that the line can be pasted.
    ...tries.map(([command, what]) => `  ${command}\n      ${what}`),
    '',
    `Ctrl-C here stops the peers and their pods; the data stays in ${directory} for the next start.`,
    '',
  ].join('\n');
}

/** The summary that the demo prints for the user. */
export const demoSummary = (facts: DemoFacts): string => {
  const { addresses, victim, skein } = facts;
  return summary(facts, 'at every peer', [
    [`curl http://${addresses[0]?.[1] ?? ''}`, 'three pods take turns'],
    [`${skein} get pods -o wide`, 'where they run'],
    [`${skein} get pods --peer peer-2`, 'the same, from another peer'],
    [`${skein} scale deploy/hello --replicas 6`, 'more of them'],
    [`${skein} logs deploy/hello --tail 5`, 'the logs of one of them'],
    [`kill -9 ${victim.pid}`, `kill ${victim.name}; the others keep running`],
    [`${skein} peers`, 'the members and the leader'],
  ]);
};

/** The demo's summary for three zones of one peer each. */
export const zonesSummary = (facts: DemoFacts): string => {
  const { addresses, victim, skein } = facts;
  return summary(facts, 'in every zone', [
    [`curl http://${addresses[1]?.[1] ?? ''}`, 'from the second zone'],
    [`${skein} zones`, 'all of them, as this one sees them'],
    [
      `${skein} why -n shop deploy/hello`,
      'where its replicas run, and the effect of losing each zone',
    ],
    [`${skein} scale -n shop deploy/hello --replicas 6`, 'more of them, in all zones'],
    [`kill -9 ${victim.pid}`, 'lose the third zone; after 30 s the others run its replicas'],
  ]);
};
