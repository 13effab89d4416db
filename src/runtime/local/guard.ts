// The CLI reaches the core only through this module's folder.
export { type CommandGuard, loadCommandGuard } from '../../core/policy/command-guard/guard.ts';
