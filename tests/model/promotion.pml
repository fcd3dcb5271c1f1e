/* Promotion of a local transaction on MariaDB or MySQL (docs/internals/promotion.md). The first member keeps its local
 * name, so an agent must find its gid. PostgreSQL is the simpler case in which the name is the gid.
 *
 * The coordinator is reduced to one durable outcome for each gtrid, because two_phase.pml covers the rest. A lost reply
 * makes the client repeat Begin, so two gtrids may be registered with the same local name.
 *
 * Every step makes a permanent change, so each run ends, and the assertions are checked there.
 *
 * Bounds: one scope with two writing members, two Begin calls, one restart of the agent, and one period in which
 * assent_names can't be read. Not modelled: ending abandoned sessions, and a failover that loses the row.
 */
#define NONE 0
#define COMMITTED 1
#define ABORTED 2
#define OPEN 3
#define PREPARED 4

/* ---- The databases ---- */
byte first = OPEN;
byte second = NONE;
byte row;                      /* The gtrid in the first member's row of assent_names, or 0. */
byte unreadable;               /* 1 while the table can't be read, and 2 afterwards. */

/* ---- The coordinator. Gtrids are 1 and 2. ---- */
byte begun;
byte outcome[3];
bit ended;                     /* Phase two of the first member is regarded as complete. */
bit vote;                      /* Commit has arrived with both votes. */

/* ---- The agent ---- */
byte known;                    /* The gtrid that it remembers for the local name, or 0. */
bit restarted;

/* ---- The application ---- */
#define LOCAL 0
#define PROMOTING 1
#define PROMOTED 2
#define FAILED 3
#define DONE 4                 /* Or dead. */
byte app;
byte gtrid;
bit wants_second;              /* The scope has asked for its second database. */
bit undone;                    /* It has rolled back to a savepoint that precedes the promotion. */

#ifdef COMMITS_AFTER_FAILED_PROMOTION
#define MayCommitLocally (app == LOCAL || app == FAILED)
#else
#define MayCommitLocally (app == LOCAL)
#endif
#ifdef UNIDENTIFIED_IS_ABSENT
#define Absent(g) (first != PREPARED || known != (g))
#else
#define Absent(g) (first != PREPARED || (known != 0 && known != (g)))
#endif

#define Coordinator(g) \
  :: d_step { begun >= g && outcome[g] == NONE -> outcome[g] = ABORTED } \
  :: d_step { vote && gtrid == g && outcome[g] == NONE -> outcome[g] = COMMITTED }

init {
  do
  /* A local scope ends in its database. */
  :: d_step { MayCommitLocally && first == OPEN -> first = COMMITTED; app = DONE }

  /* Promotion. Only the last Begin can still be answered. */
  :: d_step { app == LOCAL -> app = PROMOTING; wants_second = 1 }
  :: d_step { app == PROMOTING && begun < 2 -> begun++ }
  :: d_step { app == PROMOTING -> app = FAILED }
  :: d_step { app == PROMOTING && begun > 0 && first == OPEN ->
       app = PROMOTED; gtrid = begun; second = OPEN;
#ifdef ROW_AT_PROMOTION
       row = gtrid
#endif
     }
  :: d_step { app == PROMOTED && first == OPEN && !undone -> undone = 1; row = 0 }

  /* The members prepare, and the application finishes them or dies. */
  :: d_step { app == PROMOTED && first == OPEN ->
       first = PREPARED;
#ifndef ROW_AT_PROMOTION
       row = gtrid
#endif
     }
  :: d_step { app == PROMOTED && second == OPEN -> second = PREPARED }
  :: d_step { app == PROMOTED && first == PREPARED && second == PREPARED && !vote -> vote = 1 }
  :: d_step { app == PROMOTED && first == PREPARED && outcome[gtrid] != NONE -> first = outcome[gtrid] }
  :: d_step { app != DONE -> app = DONE }
  :: d_step { first == OPEN -> first = ABORTED; row = 0 }
  :: d_step { second == OPEN -> second = ABORTED }
  :: d_step { second == PREPARED && outcome[gtrid] != NONE -> second = outcome[gtrid] }

  Coordinator(1) Coordinator(2)

  /* The agent identifies the listed name, inquires, and executes the answer. */
  :: d_step { first == PREPARED && known == 0 && row != 0 && unreadable != 1 -> known = row }
#ifdef NAME_FROM_ABORT
  :: d_step { known == 0 && outcome[1] == ABORTED && first >= OPEN -> known = 1 }
#endif
  :: d_step { first == PREPARED && known != 0 && outcome[known] != NONE -> first = outcome[known] }
  /* It takes an absent branch for the application's commit. Named locks are then released. */
  :: d_step { gtrid != 0 && outcome[gtrid] == COMMITTED && !ended && Absent(gtrid) -> ended = 1; assert(first == COMMITTED) }
  :: d_step { !restarted -> restarted = 1; known = 0 }
  :: d_step { unreadable < 2 -> unreadable++ }
  /* The cleanup sees only committed rows, and waits for the lock of any other. */
  :: d_step { row != 0 && first == COMMITTED -> row = 0 }

  :: else -> break
  od;

  /* L3: no branch stays prepared. */
  assert(first == COMMITTED || first == ABORTED);
  /* L2: both members commit, or neither does. */
  assert(!wants_second || (first == COMMITTED) == (second == COMMITTED));
  /* L1: a scope that stays local involves no coordinator. */
  assert(wants_second || (begun == 0 && second == NONE));
#ifdef REACH
  /* Must fail: a promoted scope commits after a repeated Begin and a rollback to a savepoint. */
  assert(!(gtrid == 2 && undone && first == COMMITTED));
#endif
}
