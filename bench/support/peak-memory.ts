import { readFileSync } from 'node:fs';

/** Returns the peak resident memory of this process, in units of 1,024 KB. */
export function readPeakMegabytes(): number {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS / 1024;
  // Linux keeps `maxRSS` across `exec`, so it would be at least the memory of the process that started this one.
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) / 1024;
}
