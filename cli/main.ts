// The program `skein`: connects the command line to this process.

import { exitWith, processTerminal } from './shell/process-terminal.ts';
import { runProgram } from './program.ts';

void runProgram(process.argv.slice(2), processTerminal()).then(exitWith);
