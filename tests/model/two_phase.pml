/* Two-phase commit with presumed abort (docs/internals/protocols.md section 4) of two databases.
 *
 * Term EPOCH's leader begins the transaction and alone may decide it. Leaders that are over stay, and act as
 * if they still led, until they notice it at any time or never. What the log had at the end of a term is all
 * that its leader ever knows.
 *
 * A message is never taken away. Whoever it is for may look at it never, once or often, and late: so lost,
 * repeated, delayed and overtaken messages are covered, and networks cut in parts. An agent asks about each
 * branch that its database lists as prepared, so that an ABORT nobody asked for does nothing that an answer
 * does not do.
 * Every step changes something for good. So each run ends, and only when nothing is left to do: what is
 * asserted at the end holds as soon as the failures are over.
 *
 * Bounded: one transaction, two branches that write, with two attempts each, and three terms. The leader of
 * the last term does not die. Not modelled: branches that only read, heuristic outcomes, and the log itself,
 * which is one record that is there or not.
 *
 * Each `inline` is a transition of the product, whose source names it in a comment "Model: ...". All else is
 * what befalls it. tests/model/section lists the claims, and the seeded errors with their meanings.
 */
#ifndef EPOCH
#define EPOCH 1
#endif
#define TERMS 3

/* ---- The databases: both attempts of branch 0, then both of branch 1 ---- */
#define OPEN 0
#define PREPARED 1
#define COMMITTED 2
#define ROLLED_BACK 3
byte branch[4];
#define At(i, a) ((i) * 2 + (a))

/* ---- Messages ---- */
bit asked[4];                  /* An agent asks what becomes of a prepared branch. */
bit abort_told[4];
byte commit_told;              /* To the attempts that the record lists. */
#define SENT 1
#define LOST 2                 /* For good. */

/* ---- The log of the group ---- */
#define NOTHING 0
#define RECORDED 1             /* The commit, with its attempts. */
#define ENDED 2                /* That it was committed, and each winning attempt. */
#define EXPIRED 3              /* Too old: nobody can tell any more. */
byte log;
bit in_flight;                 /* The commit record. */
byte listed[2];                /* The attempts that it lists. */

/* ---- Leaders ---- */
byte term = EPOCH;
bit leads[TERMS + 1];          /* Or believes that it does. */
byte known[TERMS + 1];         /* What the log had when its term was over. */
#define LogOf(t) ((t) == term -> log : known[t])

/* The transaction, in the memory of the leader that began it. */
#define ACTIVE 0
#define PREPARING 1
#define PROPOSED 2
#define OVER 3                 /* Committed if that is on record, else aborted. */
byte phase;
byte attempt[2];               /* The newest of each branch. */
bit yes[2];                    /* Its vote. */

/* What the client was told. */
#define TOLD_COMMITTED 1
#define TOLD_ABORTED 2
#define TOLD_EXPIRED 3
byte client;
bit client_left;               /* It works no more. */

#if defined(GID_REUSED) || defined(ANY_ATTEMPT_COMMITS)
#define Lists(i, a) (1)
#else
#define Lists(i, a) (listed[i] == (a))
#endif
#ifdef GID_REUSED              /* A database has one prepared branch of a gid at a time. */
#define MayPrepare(i, a) (branch[At(i, 1 - (a))] != PREPARED)
#else
#define MayPrepare(i, a) (1)
#endif
#ifdef NEWER_EPOCH_ANSWERED
#define MayAnswer(t) (leads[t])
#else
#define MayAnswer(t) (leads[t] && (t) >= EPOCH)
#endif
#ifdef ABORT_WHILE_PROPOSING
#define Undecided (phase < PROPOSED)
#else
#ifdef INQUIRY_ABORTS_LIVE
#define Undecided (phase == PROPOSED)
#else
#define Undecided (phase < OVER)
#endif
#endif
#ifdef FORGOTTEN_IS_ABORT
#define Presumes(t) (LogOf(t) == NOTHING || LogOf(t) == EXPIRED)
#else
#define Presumes(t) (LogOf(t) == NOTHING)
#endif
#ifdef END_TOO_EARLY
#define AllDone (Committed(0) || Committed(1))
#else
#define AllDone (Committed(0) && Committed(1))
#endif
#ifdef LIVE_KEPT_ACROSS_TERMS
#define LogTakes (1)
#else
#define LogTakes (term == EPOCH)
#endif
#define Committed(i) (branch[At(i, 0)] == COMMITTED || branch[At(i, 1)] == COMMITTED)

/* ---- Agents ---- */

/* Its yes is sent: the leader may count it from now on. */
inline Prepare(i, a) {
  d_step {
    !client_left && branch[At(i, a)] == OPEN && a <= attempt[i] && MayPrepare(i, a) ->
    branch[At(i, a)] = PREPARED
  }
}

inline Inquire(i, a) {
  d_step { branch[At(i, a)] == PREPARED && !asked[At(i, a)] -> asked[At(i, a)] = 1 }
}

inline Commit(i, a) {
  d_step { commit_told == SENT && Lists(i, a) && branch[At(i, a)] == PREPARED -> branch[At(i, a)] = COMMITTED }
}

inline RollBack(i, a) {
  d_step { abort_told[At(i, a)] && branch[At(i, a)] == PREPARED -> branch[At(i, a)] = ROLLED_BACK }
}

/* ---- The leader that began the transaction ---- */

/* The end of a PREPARE was unclear: the branch is done anew, under another gid. */
inline RegisterAgain(i) {
  d_step { leads[EPOCH] && phase == ACTIVE && attempt[i] == 0 -> attempt[i] = 1 }
}

inline AskForVotes() {
  d_step { leads[EPOCH] && phase == ACTIVE -> phase = PREPARING }
}

inline CountVote(i) {
  d_step { leads[EPOCH] && phase == PREPARING && !yes[i] && branch[At(i, attempt[i])] != OPEN -> yes[i] = 1 }
}

inline ProposeCommit() {
  d_step {
    leads[EPOCH] && phase == PREPARING && yes[0] && yes[1] ->
    phase = PROPOSED; listed[0] = attempt[0]; listed[1] = attempt[1]; in_flight = LogTakes;
#ifdef ACT_BEFORE_RECORD
    commit_told = SENT
#endif
  }
}

/* A no, a time-out or a rollback. */
inline Abort() {
  d_step { leads[EPOCH] && phase < PROPOSED -> phase = OVER; yes[0] = 0; yes[1] = 0 }
}

inline CommitApplied() {
  d_step { leads[EPOCH] && phase == PROPOSED && (log == RECORDED || log == ENDED) -> phase = OVER; known[EPOCH] = log }
}

inline LogRefuses() {
  d_step { leads[EPOCH] && phase == PROPOSED && in_flight && term == EPOCH -> in_flight = 0; phase = OVER }
}

inline LaterTermApplied() {
  d_step { leads[EPOCH] && phase == PROPOSED && !in_flight && log == NOTHING -> phase = OVER }
}

/* ---- Any leader ---- */

inline TellCommit(t) {
  d_step { leads[t] && (LogOf(t) == RECORDED || LogOf(t) == ENDED) && commit_told == 0 -> commit_told = SENT }
}

inline End() {
  d_step { log == RECORDED && AllDone -> log = ENDED }
}

inline Expire() {
  d_step { log == ENDED || (log == NOTHING && !in_flight && (term != EPOCH || phase == OVER)) -> log = EXPIRED }
}

/* Commit is what TellCommit says. An attempt that was replaced is aborted whatever becomes of the others. */
inline AnswerAgent(t, i, a) {
  d_step {
    MayAnswer(t) && asked[At(i, a)] && !abort_told[At(i, a)] &&
      (Presumes(t) -> (t != EPOCH || !Undecided || a < attempt[i]) : LogOf(t) != EXPIRED && !Lists(i, a)) ->
    abort_told[At(i, a)] = 1
  }
}

inline AnswerClient(t) {
  d_step {
    MayAnswer(t) && client == 0 && !(Presumes(t) && t == EPOCH && Undecided) ->
    client = (Presumes(t) -> TOLD_ABORTED : (LogOf(t) == EXPIRED -> TOLD_EXPIRED : TOLD_COMMITTED))
  }
}

#define EachBranch(T) :: T(0) :: T(1)
#define EachAttempt(T) :: T(0, 0) :: T(0, 1) :: T(1, 0) :: T(1, 1)
#define EachLeader(T) :: T(1) :: T(2) :: T(3)
#define EachAttemptAt(T, t) :: T(t, 0, 0) :: T(t, 0, 1) :: T(t, 1, 0) :: T(t, 1, 1)

init {
  d_step { leads[1] = 1; leads[EPOCH] = 1 }
  do
  EachAttempt(Prepare) EachAttempt(Inquire) EachAttempt(Commit) EachAttempt(RollBack)
  EachBranch(RegisterAgain) :: AskForVotes() EachBranch(CountVote) :: ProposeCommit() :: Abort()
  :: CommitApplied() :: LogRefuses() :: LaterTermApplied()
  EachLeader(TellCommit) :: End() :: Expire()
  EachAttemptAt(AnswerAgent, 1) EachAttemptAt(AnswerAgent, 2) EachAttemptAt(AnswerAgent, 3) EachLeader(AnswerClient)

  :: !client_left -> client_left = 1
  :: d_step { log == EXPIRED && commit_told == SENT -> commit_told = LOST }   /* Nobody repeats it any more. */

  /* The log commits the record, or another leader comes, whose log has it or not. */
  :: d_step { in_flight -> in_flight = 0; log = (log == NOTHING -> RECORDED : log) }
  :: atomic { term < TERMS ->
       known[term] = log;
#ifndef ANSWERS_BEFORE_OWN_ENTRY
       if
       :: in_flight -> log = (log == NOTHING -> RECORDED : log)
       :: skip
       fi;
       in_flight = 0;
#endif
       term++; leads[term] = 1 }

  /* A leader that is over notices it, or dies. */
  :: d_step { term > 1 && leads[1] -> leads[1] = 0;
       if :: EPOCH == 1 -> phase = OVER; yes[0] = 0; yes[1] = 0 :: else fi }
  :: d_step { term > 2 && leads[2] -> leads[2] = 0;
       if :: EPOCH == 2 -> phase = OVER; yes[0] = 0; yes[1] = 0 :: else fi }

#ifdef ROLLED_BACK_BY_AGE
  :: d_step { branch[0] == PREPARED -> branch[0] = ROLLED_BACK }
#endif
  :: else -> break
  od;

  /* Both databases commit, each one attempt and once, or neither does. */
  assert(Committed(0) == Committed(1));
  assert(!(branch[0] == COMMITTED && branch[1] == COMMITTED) && !(branch[2] == COMMITTED && branch[3] == COMMITTED));
  /* Nothing stays prepared, unless an operator is told of it. */
  assert(log == EXPIRED || (branch[0] != PREPARED && branch[1] != PREPARED));
  assert(log == EXPIRED || (branch[2] != PREPARED && branch[3] != PREPARED));
  /* The client has heard the truth. */
  assert(client != TOLD_COMMITTED || Committed(0));
  assert(client != TOLD_ABORTED || !Committed(0));
#ifdef REACH
  /* Not so: a later leader commits, and second attempts at that. */
  assert(!(term == TERMS && !leads[EPOCH] && client == TOLD_COMMITTED &&
    branch[0] == ROLLED_BACK && branch[1] == COMMITTED && branch[3] == COMMITTED));
#endif
}
