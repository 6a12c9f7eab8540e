// An isolated network with test machines, the user's laptop, and local servers for packages, images and ACME.
//
//   192.0.2.11, .12, …   the machines
//   192.0.2.254          the laptop, which also runs the servers and forwards nothing
//
// network-layouts.ts has the addresses of the other layouts.

import { appendFileSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Service } from '../containerd/service-process.ts';
import { debianImage, rootWithPackages, type Release } from './debian-image.ts';
import { hubImages } from './hub-images.ts';
import { createMachine, type Machine } from './machine.ts';
import {
  addressesIn,
  addressOf,
  asHost,
  LAPTOP,
  LAPTOP_IPV6,
  laptopAddressFor,
  type Layout,
  type MachineAddresses,
} from './network-layouts.ts';
import { serve } from './serve.ts';
import { startNetwork, type SiteNetwork } from './site-network.ts';
import { equipWithSsh, sshFiles, WITHOUT_SSH } from './site-ssh.ts';
import { createSiteVms, type VmNames } from './site-vms.ts';
import type { VirtualMachine } from './virtual-machine.ts';
import { shell, tryShell, type CommandResult } from './shell.ts';

export { addressOf, LAPTOP, serve };

/** Where containerd looks for the images of the tutorials and for its sandbox image. */
const IMAGE_HOSTS = ['registry-1.docker.io', 'registry.k8s.io'];
/** The public name of the tutorials' application. It resolves to the first machine. */
export const SITE_NAME = 'shop.example.org';
/** A second name of the first machine, which the ACME server resolves too. */
export const DASHBOARD_NAME = 'skein.example.org';
export const acmeDirectoryAt = (laptop: string): string => `https://${asHost(laptop)}:14000/dir`;
export const ACME_DIRECTORY = acmeDirectoryAt(LAPTOP);

/** For a script with a mount namespace of its own, in the laptop's home directory. */
export const USE_LAPTOP_RESOLVER = 'mount --bind resolv.conf /etc/resolv.conf';

/** Test kernels may withhold CAP_SYS_RESOURCE, without which runc cannot lower the OOM score of a container. */
const RUNC_WITHOUT_OOM_SCORE = `#!/bin/sh
[ ! -f config.json ] || sed -i -E 's/"oomScoreAdj":-[0-9]+/"oomScoreAdj":0/' config.json
previous=
for word; do
  [ "$previous" != --process ] || sed -i -E 's/"oomScoreAdj":-[0-9]+/"oomScoreAdj":0/' "$word"
  previous=$word
done
exec /usr/sbin/runc "$@"
`;

/** cloud-init runs only when a test calls it, and reads only local files: it never looks for a metadata service. */
const LOCAL_CLOUD_INIT: Readonly<Record<string, string>> = {
  '/etc/cloud/cloud-init.disabled': '',
  '/etc/cloud/cloud.cfg.d/99-site.cfg':
    'datasource_list: [NoCloud]\nnetwork: {config: disabled}\npreserve_hostname: true\ncloud_config_modules: [runcmd]\n',
};

/** The link that a kernel with WireGuard would give the peer. */
const USERSPACE_WIREGUARD: Readonly<Record<string, string>> = {
  '/etc/systemd/system/wireguard.service': `[Service]
ExecStartPre=sh -c 'mkdir /dev/net; mknod /dev/net/tun c 10 200'
ExecStart=/root/wireguard-go --foreground skein-wire
ExecStartPost=sh -c 'until wg show skein-wire; do sleep 0.1; done'
`,
  '/etc/systemd/system/skein.service.d/wireguard.conf':
    '[Unit]\nWants=wireguard.service\nAfter=wireguard.service\n',
};

const packageSourceAt = (laptop: string): string =>
  `deb [trusted=yes] http://${asHost(laptop)}/ ./`;
const CA_FILE = '/etc/ssl/certs/site.pem';

/** All that differs from a minimal Debian. */
const adaptations = (name: string, laptop: string): Readonly<Record<string, string>> => ({
  '/etc/hostname': `${name}\n`,
  '/etc/hosts': `127.0.0.1 localhost ${name}\n${laptop} ${IMAGE_HOSTS.join(' ')}\n`,
  '/etc/resolv.conf': `nameserver ${laptop}\n`,
  '/etc/apt/sources.list': `${packageSourceAt(laptop)}\n`,
  '/etc/systemd/system.conf.d/site.conf': `[Manager]\nDefaultEnvironment=NODE_EXTRA_CA_CERTS=${CA_FILE}\n`,
  // An empty file masks the unit. Daily jobs such as apt's would change files at some times of day.
  '/etc/systemd/system/timers.target': '',
});

function writeFiles(root: string, texts: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(texts)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode: path.includes('bin/') ? 0o755 : 0o644 });
  }
}

function found<T>(machine: T | undefined, name: string): T {
  if (machine === undefined) throw new Error(`there is no such machine: ${name}`);
  return machine;
}

export interface Site {
  readonly machine: (name: string) => Machine;
  readonly vm: (name: string) => VirtualMachine;
  /** By the names of the machines, in their order. */
  readonly addresses: ReadonlyMap<string, MachineAddresses>;
  readonly laptopAddresses: readonly string[];
  /** Runs a script in the laptop's home directory. It has `bin` in its PATH, and its curl resolves the site's name and trusts the ACME server. */
  readonly onLaptop: (script: string) => Promise<CommandResult>;
  readonly onRouter: SiteNetwork['onRouter'];
  readonly laptopHome: string;
  /** The command prefix that runs a program in the laptop's network. */
  readonly laptopNetwork: readonly string[];
  /** Starts a further server, which ends with the site. */
  readonly startService: (service: Service) => Promise<void>;
  readonly packageServer: Service;
  readonly close: () => Promise<void>;
}

export interface SiteOptions {
  /** The default is `debian-12`. VMs always have Debian 13, and need that release for its packages. */
  readonly release?: Release;
  /** The machines that have a kernel of their own. They have the layout `flat`, and a node's packages. */
  readonly virtualMachines?: VmNames;
  /** The machines lack the packages that `skein install` installs. For tests of the installation itself. */
  readonly isBare?: boolean;
  /** The machines are bare, but have these packages of Debian. */
  readonly packages?: readonly string[];
  /** The machines run sshd, and the laptop can log in to them. */
  readonly hasSsh?: boolean;
  /** Pod traffic uses WireGuard, by wireguard-go. It needs the packages that `skein install` installs. */
  readonly hasWireGuard?: boolean;
  /** The network layout of all machines, or of each by its name. The default is `flat`. */
  readonly layout?: Layout | Readonly<Record<string, Layout>>;
  /** The ports of LoadBalancer Services that the firewall of `two-interfaces` opens to the laptop. */
  readonly servicePorts?: readonly number[];
}

/** Boots the machines, each with these files in /root. */
export async function startSite(
  names: readonly string[],
  files: readonly string[],
  {
    release = 'debian-12',
    virtualMachines = {},
    isBare = false,
    packages,
    hasSsh = false,
    hasWireGuard = false,
    layout = 'flat',
    servicePorts,
  }: SiteOptions = {},
): Promise<Site> {
  const debian = await debianImage(release);
  const image =
    isBare || packages !== undefined
      ? (await debianImage(release, packages)).root
      : await rootWithPackages(debian);
  const images = await hubImages((await debianImage('debian-12')).root, packageSourceAt(LAPTOP));
  const directory = mkdtempSync(join(tmpdir(), 'skein-site-'));
  const laptopHome = join(directory, 'laptop');
  mkdirSync(laptopHome);
  const layoutOf = (name: string): Layout =>
    typeof layout === 'string' ? layout : (layout[name] ?? 'flat');
  const addresses = new Map(names.map((name, index) => [name, addressesIn(layoutOf(name), index)]));
  const [siteAddress] = addresses.get(names[0]!)!.public;
  const network = await startNetwork(laptopHome, [...addresses.values()], servicePorts);
  const onLaptop = {
    inside: network.inside,
    cwd: laptopHome,
    env: { HOME: laptopHome, PATH: `${laptopHome}/bin:${process.env['PATH']}` },
  };
  await shell(MAKE_CERTIFICATE, onLaptop);
  writeFileSync(join(laptopHome, 'hosts'), `${siteAddress} ${SITE_NAME} ${DASHBOARD_NAME}\n`);
  if (hasSsh) await equipWithSsh(laptopHome, image, addresses);
  const servers = createServers(network, laptopHome, debian.repository, images);

  const adaptSystem = async (name: string, root: string): Promise<void> => {
    writeFiles(root, adaptations(name, laptopAddressFor(addresses.get(name)!)));
    const copy = `install -D -m 644 server.crt "$TO${CA_FILE}"; mkdir -p "$TO/root"; cp ${files.join(' ')} ${hasWireGuard ? '/usr/bin/wireguard-go' : ''} "$TO/root"`;
    await shell(copy, { cwd: laptopHome, env: { TO: root } });
  };
  const { vms, nested } = await createSiteVms(virtualMachines, {
    names,
    directory,
    laptopNetwork: network.inside,
    adaptSystem,
  });
  const createOnThisKernel = (name: string): Machine =>
    createMachine({
      name,
      directory,
      image,
      adaptSystem: async (root) => {
        await adaptSystem(name, root);
        writeFiles(root, {
          '/usr/local/sbin/runc': RUNC_WITHOUT_OOM_SCORE,
          ...(packages?.includes('cloud-init') === true && LOCAL_CLOUD_INIT),
          ...(hasWireGuard && USERSPACE_WIREGUARD),
          ...(hasSsh ? sshFiles(laptopHome) : WITHOUT_SSH),
        });
      },
      plugIn: (pid) => network.plugIn(addresses.get(name)!, pid),
    });
  const machines = new Map(
    names
      .filter((name) => !nested.has(name))
      .map((name) => [name, vms.get(name) ?? createOnThisKernel(name)]),
  );
  const added: Service[] = [];
  const site: Site = {
    machine: (name) => found(machines.get(name) ?? nested.get(name), name),
    vm: (name) => found(vms.get(name), name),
    addresses,
    laptopAddresses: network.laptopAddresses,
    onLaptop: (script) => tryShell(script, onLaptop),
    onRouter: network.onRouter,
    laptopHome,
    laptopNetwork: network.inside,
    startService: (service) => {
      added.push(service);
      return service.start();
    },
    packageServer: servers.packages,
    close: async () => {
      for (const { powerOff } of nested.values()) await powerOff();
      await Promise.all([...machines.values()].map(({ powerOff }) => powerOff()));
      await Promise.all([...Object.values(servers), ...added, network].map(({ kill }) => kill()));
      await shell('rm -r "$SITE"', { env: { SITE: directory } });
    },
  };
  try {
    await Promise.all(Object.values(servers).map(({ start }) => start()));
    // Pebble reports that it is ready before it listens.
    await shell(
      `curl -fsS --retry 8 --retry-connrefused --cacert server.crt https://${LAPTOP}:15000/roots/0 > acme.crt`,
      onLaptop,
    );
    const curl = `cacert = acme.crt\nresolve = ${SITE_NAME}:443:${asHost(siteAddress)}\n`;
    appendFileSync(join(laptopHome, '.curlrc'), curl);
    await Promise.all([...machines.values()].map(({ reinstall }) => reinstall()));
  } catch (error) {
    await site.close();
    throw error;
  }
  return site;
}

const MAKE_CERTIFICATE = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \\
  -subj /CN=site -keyout server.key -out server.crt \\
  -addext subjectAltName=IP:${LAPTOP},IP:${LAPTOP_IPV6},${IMAGE_HOSTS.map((host) => `DNS:${host}`).join()}`;

function createServers(
  { inside, laptopAddresses }: SiteNetwork,
  home: string,
  repository: string,
  images: string,
): Readonly<Record<'packages' | 'images' | 'acme', Service>> {
  const at = (name: string): string => join(home, name);
  const [certificate, key] = [at('server.crt'), at('server.key')];
  // Without a host, a server listens in both families.
  const host = laptopAddresses.length > 1 ? '' : LAPTOP;
  const registry = {
    version: 0.1,
    storage: {
      filesystem: { rootdirectory: images },
      maintenance: { readonly: { enabled: true } },
    },
    http: { addr: `${host}:443`, tls: { certificate, key } },
  };
  const pebble = {
    listenAddress: `${host}:14000`,
    managementListenAddress: `${LAPTOP}:15000`,
    certificate,
    privateKey: key,
    httpPort: 80,
    tlsPort: 443,
  };
  writeFileSync(at('registry.json'), JSON.stringify(registry));
  writeFileSync(at('pebble.json'), JSON.stringify({ pebble }));
  writeFileSync(at('resolv.conf'), `nameserver ${LAPTOP}\n`);
  const acme = `cd ${home}; ${USE_LAPTOP_RESOLVER}; mount --bind hosts /etc/hosts
    exec env PEBBLE_VA_NOSLEEP=1 pebble -config ${at('pebble.json')}`;
  return {
    packages: serve(
      inside,
      `echo ready; exec busybox httpd -f -h ${repository}`,
      'ready',
      at('apt.log'),
    ),
    images: serve(
      inside,
      `exec docker-registry serve ${at('registry.json')}`,
      'listening on',
      at('registry.log'),
    ),
    acme: serve(
      [...inside, 'unshare', '--mount'],
      acme,
      'ACME directory available',
      at('acme.log'),
    ),
  };
}
