import type { MachineError } from "@synod/machines/internal";

/**
 * Why a replay has halted. Nodes run commands in a worker thread, which has 4 MB of stack. A replay runs on the main thread, which has
 * only 1 MB, and a running program cannot raise that. Systems give it 8 MB.
 */
export function whyHalted({ message }: MachineError): string {
  if (!message.includes("Maximum call stack size exceeded")) return message;
  return `${message}; if the nodes have run that command, keep the code, and give this program more stack: node --stack-size=7000 ${process.argv[1]} ...`;
}
