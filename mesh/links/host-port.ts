// An address as `host:port`. Pure.

export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export const formatHostPort = ({ host, port }: HostPort): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
