/* Parallel commit (docs/internals/protocols.md 5.7) of two agent-held branches.
 *
 * The leader of term 1 begins the transaction. Later leaders resume its STAGE record and recall the votes. Deposed
 * leaders keep running with the log as it was at the end of their term.
 *
 * As in two_phase.pml, a message is never removed: its recipient may read it never, once or often, and late. Every
 * leader may read a vote, although an agent sends it to only one. Every step makes a permanent change, so each run
 * ends, and the assertions are checked there.
 *
 * Bounds: one transaction, three terms, and one restart of each agent, whose old process has stopped by then. The
 * leader of the last term does not die. A listed branch is durable, except with LOSES_PREPARED. Not modelled:
 * attempts, END and the expiry of outcomes, which two_phase.pml covers; heuristic outcomes; restores.
 *
 * Each `inline` is a transition of the coordinator or the agent, whose source names it in a comment "Model: ...".
 * tests/model/claims.txt lists the claims and the seeded bugs.
 */
#define TERMS 3

/* ---- The databases. COMMITTED and ABORTED are also the outcomes. ---- */
#define NONE 0
#define COMMITTED 1
#define ABORTED 2
#define OPEN 3
#define PREPARING 4            /* The statement is sent, and may outlive its session or its agent. */
#define PREPARED 5
#define READ 6                 /* Ended without writes, which leaves no trace. */
byte db[2];

/* ---- Messages ---- */
#define YES 1
#define NO 2
#define READ_ONLY 3
bit prepare;
byte vote[2];
bit recalled_yes[2], recalled_no[2];
bit order[3];                  /* To the agents, by outcome. */
bit told[3];                   /* To any client, by outcome. */
#define Agrees(i) (vote[i] == YES || vote[i] == READ_ONLY)
#define AllYes (vote[0] == YES && vote[1] == YES)
#define AllRead (vote[0] == READ_ONLY && vote[1] == READ_ONLY)

/* ---- Agents ---- */
byte held[2];                  /* The branch in memory: NONE, OPEN, PREPARING or PREPARED. */
bit fenced[2];                 /* It has seen a later leader, or restarted. */
bit restarted[2];
byte listed[2];                /* The last listing since the restart: NONE, YES or NO. It may be out of date. */
#define Listing(i) (db[i] == PREPARED -> YES : NO)

/* ---- The log, as the leader of each term knows it: NONE, STAGED, COMMITTED or ABORTED ---- */
#define STAGED 3
byte logged[TERMS + 1];
bit stage_in_flight;
byte in_flight;                /* The outcome that the current leader has proposed. */

/* ---- Leaders ---- */
byte term = 1;
#define OVER 0                 /* Not live. */
#define ACTIVE 1
#define VOTING 2               /* Or recalling. */
#define CHOSEN 3
#define PROPOSED 4
byte phase[TERMS + 1];
byte chosen[TERMS + 1];
#define Known(t) (logged[t] == COMMITTED -> COMMITTED : ABORTED)

#ifdef PARALLEL_UNSTAGED
#define Staged(t) (logged[t] != NONE || chosen[t] == COMMITTED)
#else
#define Staged(t) (logged[t] != NONE)
#endif
#if defined(PARALLEL_EARLY_WITH_READER)
#define Implicit(t) ((t) == 1)
#elif defined(ANNOUNCES_RECALLED)
#define Implicit(t) ((t) > 1 || AllYes)
#else
#define Implicit(t) ((t) == 1 && AllYes)
#endif
#ifdef PARALLEL_FORGETS_VOTE
#define UsesListing(i) (0)
#else
#define UsesListing(i) (restarted[i])
#endif
#ifdef PARALLEL_UNFENCED
#define MayVote(i) (0)
#else
#define MayVote(i) (held[i] == OPEN || held[i] == PREPARING)
#endif
#define Recalled(i) (UsesListing(i) -> listed[i] : (held[i] == PREPARED -> YES : (MayVote(i) -> NONE : NO)))

/* ---- The leader that began the transaction ---- */

/* Only a released leader takes this step, so it is not an inline that the sources name. */
#define ProposeStage() \
  d_step { phase[1] == ACTIVE -> phase[1] = VOTING; prepare = 1; stage_in_flight = (term == 1) }

/* Without writers, DECIDE-A removes STAGE. */
inline CountVote() {
  d_step {
    phase[1] == VOTING && Agrees(0) && Agrees(1) -> phase[1] = CHOSEN; chosen[1] = (AllRead -> ABORTED : COMMITTED)
  }
}

/* A NO, a timeout or Rollback. */
inline Abort() {
  d_step {
    phase[1] == ACTIVE || phase[1] == VOTING ->
#ifdef PARALLEL_ABORT_UNLOGGED
    order[ABORTED] = 1; told[ABORTED] = 1;
#endif
    chosen[1] = (phase[1] == ACTIVE -> NONE : ABORTED);
    phase[1] = (phase[1] == ACTIVE -> OVER : CHOSEN)
  }
}

/* ---- Any leader ---- */

inline Conclude(t) {
  d_step {
    phase[t] == CHOSEN && Staged(t) ->
    told[COMMITTED] = told[COMMITTED] || (chosen[t] == COMMITTED && Implicit(t));
#ifdef ACT_BEFORE_RECORD
    order[COMMITTED] = order[COMMITTED] || told[COMMITTED];
#endif
    in_flight = (term == t -> chosen[t] : in_flight);
    phase[t] = PROPOSED; chosen[t] = NONE
  }
}

inline OutcomeApplied(t) {
  d_step { phase[t] == PROPOSED && (logged[t] == COMMITTED || logged[t] == ABORTED) -> phase[t] = OVER }
}

/* Includes phase two and the answers to clients. */
inline AnswerAgent(t) {
  d_step {
    term >= t && phase[t] == OVER && !order[Known(t)] -> order[Known(t)] = 1; told[Known(t)] = 1
  }
}

#define Leader(t) :: Conclude(t) :: OutcomeApplied(t) :: AnswerAgent(t)
#define HeardYes(i) (recalled_yes[i] || vote[i] == YES)
#define HeardOther(i) (recalled_no[i] || vote[i] == NO || vote[i] == READ_ONLY)
#define Resumes(t) \
  :: d_step { phase[t] == VOTING && HeardYes(0) && HeardYes(1) -> phase[t] = CHOSEN; chosen[t] = COMMITTED } \
  :: d_step { phase[t] == VOTING && (HeardOther(0) || HeardOther(1)) -> phase[t] = CHOSEN; chosen[t] = ABORTED }

/* ---- Agents ---- */

/* The database's answer. A lost session gives NO, even if the branch is prepared, now or later. */
inline Prepare(i) {
  atomic {
    held[i] == PREPARING ->
    if
    :: db[i] == PREPARED -> held[i] = PREPARED; vote[i] = YES
    :: db[i] == PREPARING -> held[i] = NONE; vote[i] = READ_ONLY; db[i] = READ
    :: held[i] = NONE; vote[i] = NO
    fi
  }
}

inline Recall(i) {
  d_step {
    logged[2] != NONE && fenced[i] &&
    ((Recalled(i) == YES && !recalled_yes[i]) || (Recalled(i) == NO && !recalled_no[i])) ->
    recalled_yes[i] = recalled_yes[i] || Recalled(i) == YES;
    recalled_no[i] = recalled_no[i] || Recalled(i) == NO
  }
}

#ifdef OPENS_OLD_EPOCH
#define MayOpen(i) (!restarted[i])
#else
#define MayOpen(i) (!fenced[i])
#endif
#define Agent(i) \
  :: Prepare(i) :: Recall(i) \
  :: d_step { db[i] == NONE && MayOpen(i) -> db[i] = OPEN; held[i] = OPEN } \
  :: d_step { held[i] == OPEN && prepare -> db[i] = PREPARING; held[i] = PREPARING } \
  :: d_step { db[i] == PREPARING -> db[i] = PREPARED } \
  :: d_step { db[i] == OPEN || db[i] == PREPARING -> db[i] = ABORTED; held[i] = NONE } \
  :: d_step { term > 1 && !fenced[i] -> fenced[i] = 1 } \
  :: d_step { !restarted[i] -> restarted[i] = 1; fenced[i] = 1; held[i] = NONE } \
  :: d_step { restarted[i] && listed[i] != Listing(i) -> listed[i] = Listing(i) } \
  :: d_step { db[i] == PREPARED && order[COMMITTED] -> db[i] = COMMITTED; held[i] = NONE } \
  :: d_step { db[i] == PREPARED && order[ABORTED] -> db[i] = ABORTED; held[i] = NONE }

#define Ended(i, outcome) (db[i] == outcome || db[i] == READ || (db[i] == NONE && outcome == ABORTED))

init {
  phase[1] = ACTIVE;
  do
  :: ProposeStage() :: CountVote() :: Abort()
  Leader(1) Leader(2) Leader(3) Resumes(2) Resumes(3) Agent(0) Agent(1)

  /* The log accepts STAGE, or refuses or rejects it. It accepts an outcome only after STAGE. */
  :: d_step { stage_in_flight -> stage_in_flight = 0; logged[1] = STAGED }
  :: d_step { stage_in_flight -> stage_in_flight = 0; phase[1] = OVER; chosen[1] = NONE }
  :: d_step { in_flight != NONE && logged[term] == STAGED -> logged[term] = in_flight; in_flight = NONE }
  :: d_step {
       term < TERMS ->
       term++; stage_in_flight = 0; in_flight = NONE;
       logged[term] = logged[term - 1];
       phase[term] = (logged[term] == STAGED -> VOTING : OVER)
     }
#ifdef LOSES_PREPARED
  :: d_step { db[0] == PREPARED -> db[0] = ABORTED }
#endif

  :: else -> break
  od;

#ifdef LOSES_PREPARED
  /* Must fail: the documented limit, in which an announced commit is rolled back everywhere. */
  assert(!(told[COMMITTED] && logged[TERMS] == ABORTED));
#else
  /* Nothing stays staged or prepared, and every writer has the outcome of the log. */
  assert(logged[TERMS] != STAGED);
  assert(Ended(0, Known(TERMS)) && Ended(1, Known(TERMS)));
  /* No client has received another outcome. */
  assert(!(told[COMMITTED] && told[ABORTED]) && told[Known(TERMS)]);
#endif
#ifdef REACH
  /* Must fail: the third leader commits from listings alone, although another recall has returned NO. */
  assert(!(logged[2] == STAGED && logged[3] == COMMITTED && vote[0] == NONE && vote[1] == NONE && recalled_no[0]));
#endif
}
