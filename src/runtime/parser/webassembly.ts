import { setFlagsFromString } from 'node:v8';

/**
 * Stops V8 from optimizing WebAssembly in this process. Call it before the command guard is loaded.
 *
 * V8 optimizes the guard's PostgreSQL parser after a few dozen statements, which needs more than 500 MB for a moment.
 * The embedding model needs optimized code, but has its own process.
 */
export function disableWebAssemblyOptimization(): void {
  setFlagsFromString('--no-wasm-dynamic-tiering');
  setFlagsFromString('--no-wasm-tier-up');
}
