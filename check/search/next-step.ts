/**
 * Decides when a run with a fault is over. If an application commits after its work, its output is complete
 * once its offsets are committed. An application with a database may finish later.
 */

export type TrialState = {
  isRunning: boolean
  /** The application has not connected since its latest start, and still has time to. */
  isStarting: boolean
  /** The application has no input, so only its exit shows that it is done. */
  mustEnd: boolean
  /** `--drive` is still running. */
  isDriven: boolean
  /** A program has exited with an error, or has disappeared. */
  hasFailed: boolean
  /** All output of the run without faults is there. */
  isComplete: boolean
  /** The groups have reached their expected offsets. Undefined without commits or without input. */
  isCommitted: boolean | undefined
  /** The application has fetched all input since its latest start. */
  hasRead: boolean
  /** Late duplicates would be a finding, or the fault still waits for its request. */
  awaitsCommit: boolean
  mayRestart: boolean
  /** The application may stop working after this fault, and has not been restarted yet. */
  mayHalt: boolean
  /** A restart may produce the missing output, and there was none since the fault. */
  mayRecover: boolean
  /** Quiet for longer than the gap between two writes, the gap before a commit, and a retry. */
  isIdle: boolean
  isPastCommit: boolean
  isPastRetry: boolean
  /** Quiet for longer than the interval of the application's jobs. */
  isPastJobs: boolean
  /** Quiet for so long that the application seems to have stopped working. */
  isPastHalt: boolean
  /** The time limit has passed. */
  isOverdue: boolean
}

/** `stalled` is followed by a restart. `stuck` is final. */
export type TrialStep = 'wait' | 'restart' | 'stalled' | 'judge' | 'stuck'

const hasInputLeft = ({ isDriven, isCommitted, hasRead }: TrialState) =>
  isDriven || !(isCommitted ?? hasRead)

const mayWriteMore = (f: TrialState) =>
  f.isDriven || (f.hasFailed && (hasInputLeft(f) || f.awaitsCommit))

/** The first matching rule decides. */
const rules: readonly [fits: (state: TrialState) => boolean, step: TrialStep][] = [
  // The application has exited. A supervisor restarts it unless its work is done.
  [(f) => !f.isRunning && f.isComplete && !(mayWriteMore(f) && f.mayRestart), 'judge'],
  [(f) => !f.isRunning && !f.hasFailed && !hasInputLeft(f) && !f.mayRecover, 'judge'],
  [(f) => (!f.isRunning || f.hasFailed) && f.mayRestart, 'restart'],
  [(f) => !f.isRunning, 'stuck'],
  [(f) => f.isStarting || (f.mustEnd && !f.isOverdue), 'wait'],
  // The caller may be waiting for a response, or retrying forever.
  [(f) => f.isDriven && f.mayHalt && f.isOverdue, 'stalled'],
  [(f) => f.isDriven, 'wait'],
  // Nothing is missing, but more may come.
  [(f) => f.isComplete && f.hasRead && f.isIdle && (f.isCommitted || !f.awaitsCommit), 'judge'],
  [(f) => f.isComplete && ((f.hasRead && f.isPastCommit) || f.isOverdue), 'judge'],
  [(f) => f.isComplete, 'wait'],
  // Something is missing.
  [(f) => f.mayRecover && !f.mayHalt && !hasInputLeft(f) && f.isPastRetry, 'restart'],
  [(f) => f.mayRecover && !hasInputLeft(f) && f.isPastRetry && f.isPastJobs, 'stalled'],
  [(f) => f.isCommitted === true && f.isPastRetry && f.isPastJobs, 'judge'],
  [(f) => f.mayHalt && !f.isCommitted && (f.isPastHalt || f.isOverdue), 'stalled'],
  [(f) => f.isOverdue && !hasInputLeft(f), 'judge'],
  [(f) => f.isOverdue, 'stuck'],
]

export const nextTrialStep = (state: TrialState): TrialStep =>
  rules.find(([fits]) => fits(state))?.[1] ?? 'wait'
