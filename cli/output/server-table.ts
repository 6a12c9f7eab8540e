// Prints the tables that the server formats, with or without namespace and labels.

import type { ApiObject } from '../client/watch.ts';
import { cellText, createRowPrinter } from './table.ts';

/** A Table of meta/v1. */
export interface ServerTable {
  readonly kind?: string;
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly columnDefinitions?: readonly { readonly name: string; readonly priority?: number }[];
  readonly rows?: readonly {
    readonly cells: readonly unknown[];
    readonly object?: ApiObject;
    /** The row's zone. Added by the CLI when several zones were queried. */
    readonly zone?: string;
  }[];
}

export const TABLE_TYPE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';

export interface TableStyle {
  readonly isWide: boolean;
  readonly withZone?: boolean;
  readonly withNamespace: boolean;
  readonly withLabels: boolean;
  readonly withHeader: boolean;
  /** Printed before names, such as `pod/`, when there are several kinds. */
  readonly prefix: string;
}

/** The table with the zone of each row. */
export const withZone = (table: ServerTable, zone: string | undefined): ServerTable =>
  zone === undefined || table.rows === undefined
    ? table
    : { ...table, rows: table.rows.map((row) => ({ ...row, zone })) };

const labelsText = (labels: Readonly<Record<string, string>> | undefined): string =>
  Object.entries(labels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(',');

/** Prints several tables with the columns of the first table, for `--watch`. */
export interface TablePrinter {
  readonly print: (table: ServerTable) => string;
}

/** Remembers the columns, and whether the header was printed. */
export function createTablePrinter(style: TableStyle): TablePrinter {
  let columns: NonNullable<ServerTable['columnDefinitions']> = [];
  const printRows = createRowPrinter();
  let isHeaderDue = style.withHeader;

  const isShown = (index: number): boolean =>
    style.isWide || !((columns[index]?.priority ?? 0) > 0);
  const header = (): string[] => [
    ...(style.withZone === true ? ['ZONE'] : []),
    ...(style.withNamespace ? ['NAMESPACE'] : []),
    ...columns.filter((_, index) => isShown(index)).map(({ name }) => name.toUpperCase()),
    ...(style.withLabels ? ['LABELS'] : []),
  ];
  const line = ({ cells, object, zone }: NonNullable<ServerTable['rows']>[number]): string[] => [
    ...(style.withZone === true ? [cellText(zone)] : []),
    ...(style.withNamespace ? [cellText(object?.metadata?.namespace)] : []),
    ...cells
      .map((cell, index) => (index === 0 ? style.prefix : '') + cellText(cell))
      .filter((_, index) => isShown(index)),
    ...(style.withLabels ? [cellText(labelsText(object?.metadata?.labels))] : []),
  ];

  return {
    print: (table) => {
      if ((table.columnDefinitions ?? []).length > 0) columns = table.columnDefinitions!;
      const rows = (table.rows ?? []).map(line);
      if (rows.length === 0) return '';
      const lines = isHeaderDue ? [header(), ...rows] : rows;
      isHeaderDue = false;
      return printRows(lines);
    },
  };
}
