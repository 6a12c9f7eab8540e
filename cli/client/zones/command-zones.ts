// How each command covers several zones.

/**
 *   spread      the peer merges the zones of a spread namespace without a flag, and all zones with `--zone all`
 *   merged      the peer merges all zones with `--zone all`
 *   own         the command asks each zone itself
 *   each        the command runs once for each zone, in all zones at once
 *   in-turn     the same for commands that write: in one zone after the other
 */
export type ZoneMode = 'spread' | 'merged' | 'own' | 'each' | 'in-turn';

const COMMANDS: Readonly<Record<ZoneMode, readonly string[]>> = {
  spread: [
    'compose build',
    'compose cp',
    'compose down',
    'compose exec',
    'compose logs',
    'compose ps',
    'compose pull',
    'compose restart',
    'compose rollback',
    'compose run',
    'compose start',
    'compose stop',
    'compose up',
    'cp',
    'dashboard',
    'deploy',
    'describe',
    'events',
    'exec',
    'logs',
    'port-forward',
    'top',
    'undeploy',
    'volumes export',
    'volumes import',
  ],
  merged: ['query'],
  own: ['get', 'upgrade apply'],
  each: [
    'alerts',
    'alerts rules',
    'certificate list',
    'diff',
    'doctor',
    'explain',
    'images',
    'network',
    'peers',
    'rollout history',
    'rollout status',
    'status',
    'token list',
    'version',
    'volumes',
    'wait',
    'why',
    'zones',
    'zones late',
  ],
  'in-turn': ['apply', 'dns', 'ingress', 'user oidc'],
};

/** Undefined for a command that acts on one zone only. */
export const zoneModeOf = (command: string): ZoneMode | undefined =>
  (Object.keys(COMMANDS) as ZoneMode[]).find((mode) => COMMANDS[mode].includes(command));
