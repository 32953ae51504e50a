/** Empty files beside the metadata log, which restrict its node across restarts (R10, R23). Kafka ignores them. */
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import { removeFile, replaceFile } from '../files/small-files.ts'

const NEW_VOTER = 'samsa-new-voter'
const SECOND_QUORUM = 'samsa-second-quorum'

/** @param dir - that of the metadata log */
export const newVoterFile = (disk: Disk, dir: string) => ({
  isNewVoter: () => disk.stat(joinPath(dir, NEW_VOTER)) !== undefined,
  setNewVoter: (isNew: boolean) =>
    isNew ? replaceFile(disk, dir, NEW_VOTER, '') : removeFile(disk, dir, NEW_VOTER),
})

export const secondQuorumFile = (disk: Disk, dir: string) => ({
  isSecondQuorum: () => disk.stat(joinPath(dir, SECOND_QUORUM)) !== undefined,
  markSecondQuorum: () => replaceFile(disk, dir, SECOND_QUORUM, ''),
})
