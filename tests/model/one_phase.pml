/* One-phase commit (docs/internals/protocols.md 5.6) of one PostgreSQL session, with the fallback to two phases.
 *
 * The leader of term 1 begins the transaction, and only it can grant. Deposed leaders keep answering from the log
 * as it was at the end of their term, until they stop at any time.
 *
 * As in two_phase.pml, a message is never removed: its recipient may read it never, once or often, and late.
 * Every step makes a permanent change, so each run ends, and the assertions are checked there.
 *
 * Bounds: one transaction, at most one other writing branch, three terms, and one database crash, after which
 * another transaction may get the same xid. The leader of the last term does not die. Not modelled: named locks,
 * access control, the expiry of outcomes and xids, and a database failover that loses commits. The fallback is
 * reduced to its decision, because two_phase.pml covers the rest.
 *
 * Each `inline` is a transition of the coordinator, whose source names it in a comment "Model: ...".
 * tests/model/claims.txt lists the claims and the seeded bugs.
 */
#define TERMS 3

/* ---- The database. COMMITTED and ABORTED are also the outcomes. ---- */
#define NONE 0
#define COMMITTED 1
#define ABORTED 2
#define OPEN 3
#define PREPARED 4
byte session = OPEN;
bit other_writer;              /* A branch that the application does not know. It commits only by DECIDE-C. */
bit restarted;                 /* The server's run differs from that in the evidence. */
bit xid_reused;                /* Another transaction has committed with the session's xid. */
#define XactStatus (xid_reused -> COMMITTED : session)

/* ---- The application ---- */
#define WORKING 0
#define ASKING 1
#define COMMITTING 2
#define DONE 3                 /* Or dead. */
byte app;

/* ---- Messages ---- */
bit wanted, sent, said_never, report, vote; /* From the application. `vote` is a Commit after PREPARE. */
bit granted, declined;                      /* To the application. */
bit local_commit;                           /* To the database. */
#define UNPROVABLE 3
bit found[4];                               /* From an agent, by outcome. */
bit told[3];                                /* To any client, by outcome. */

/* ---- The log, as the leader of each term knows it ---- */
bit announced;                 /* ONE-PHASE-FROM. It and DECIDE-C are accepted only in term 1. */
bit decided;                   /* DECIDE-C. */
byte logged[TERMS + 1];        /* ONE-PHASE-END. */

/* ---- Leaders ---- */
byte term = 1;
bit leads[TERMS + 1];          /* Or believes that it does. */
byte unlogged[TERMS + 1];

/* The transaction, in the memory of the first leader. */
#define ACTIVE 0
#define RULED_OUT 1            /* Active, but only for two phases. */
#define GRANTED 2
#define PROPOSED 3
#define OVER 4
byte phase;

#define Live(t) ((t) == 1 && phase != OVER)
#define Granted(t) ((t) == 1 && phase == GRANTED)
#define Learned(t) (logged[t] != NONE -> logged[t] : unlogged[t])
#define Known(t) (decided -> COMMITTED : (announced -> Learned(t) : ABORTED))
#define Unaccounted(t) (leads[t] && !Live(t) && Known(t) == NONE)

#ifdef ONE_PHASE_PRESUMES_ABORT
#define Answer(t) (Known(t) == NONE -> ABORTED : Known(t))
#else
#define Answer(t) Known(t)
#endif
#ifdef ONE_PHASE_ABORTS_GRANTED
#define MayAbort (phase <= GRANTED)
#else
#define MayAbort (phase <= RULED_OUT)
#endif
#ifdef ONE_PHASE_BESIDE_WRITER
#define SoleWriter (1)
#else
#define SoleWriter (!other_writer)
#endif
#ifdef ONE_PHASE_OPEN_IS_ABORTED
#define IN_PROGRESS ABORTED
#else
#define IN_PROGRESS NONE
#endif
#if defined(ONE_PHASE_TRUSTS_REUSED_ID)
#define OTHER_RUN COMMITTED
#elif defined(ONE_PHASE_GUESSES_ABORT)
#define OTHER_RUN ABORTED
#else
#define OTHER_RUN UNPROVABLE
#endif
#define Finding (XactStatus >= OPEN -> IN_PROGRESS : (XactStatus == COMMITTED && restarted -> OTHER_RUN : XactStatus))
#ifdef WANTED_IS_NEVER
#define Never(t) (said_never || (wanted && !Live(t)))
#else
#define Never(t) (said_never)
#endif
/* A later leader has the evidence only from SENT. */
#define Heard(t, outcome) \
  ((found[outcome] && (Granted(t) || sent)) || (outcome == COMMITTED && report) || (outcome == ABORTED && Never(t)))

/* ---- The leader that began the transaction ---- */

/* It may decline at any time, for example because no agent can read the evidence. */
inline Grant() {
  atomic {
    wanted && phase == ACTIVE ->
    if
    :: SoleWriter -> phase = GRANTED; granted = 1
    :: phase = RULED_OUT; declined = 1
    fi
  }
}

inline Abort() {
  d_step { MayAbort -> phase = OVER; unlogged[1] = ABORTED }
}

inline ProposeCommit() {
  d_step { vote && phase <= RULED_OUT -> phase = PROPOSED }
}

inline CommitApplied() {
  d_step { phase == PROPOSED && decided -> phase = OVER }
}

inline LaterTermApplied() {
  d_step { phase == PROPOSED && !decided && term > 1 -> phase = OVER; unlogged[1] = ABORTED }
}

/* ---- Any leader ---- */

inline Learn(t, outcome) {
  d_step {
    Heard(t, outcome) && (Granted(t) || (Unaccounted(t) && outcome != UNPROVABLE)) ->
    phase = (t == 1 -> OVER : phase);
    unlogged[t] = (outcome == UNPROVABLE -> NONE : outcome)
  }
}

/* Includes the agent's COMMIT PREPARED or ROLLBACK PREPARED. */
inline AnswerAgent(t) {
  d_step { leads[t] && session == PREPARED && (!Live(t) || Granted(t)) -> session = (decided -> COMMITTED : ABORTED) }
}

/* UNKNOWN changes nothing, so it is not a step. */
inline AnswerClient(t) {
  d_step { leads[t] && !Live(t) && Answer(t) != NONE && !told[Answer(t)] -> told[Answer(t)] = 1 }
}

#define Leader(t) \
  :: Learn(t, COMMITTED) :: Learn(t, ABORTED) :: AnswerAgent(t) :: AnswerClient(t) \
  :: d_step { wanted && !declined && Unaccounted(t) -> declined = 1 }
/* A deposed leader notices it, or dies. */
#define Stops(t) \
  :: d_step { term > t && leads[t] -> \
       leads[t] = 0; logged[t] = NONE; unlogged[t] = NONE; phase = (t == 1 -> OVER : phase) }

init {
  leads[1] = 1;
#ifndef ONE_PHASE_UNANNOUNCED
  announced = 1;               /* Begin issues a one-phase gtrid only after the record is applied. */
#endif
  do
  :: Grant() :: Abort() :: ProposeCommit() :: CommitApplied() :: LaterTermApplied() :: Learn(1, UNPROVABLE)
  Leader(1) Leader(2) Leader(3) Stops(1) Stops(2)
  :: d_step { phase <= RULED_OUT && !other_writer -> other_writer = 1 }

  /* The application asks, and then commits, falls back or gives up. */
  :: d_step { app == WORKING && session == OPEN -> app = ASKING; wanted = 1 }
  :: d_step { app == ASKING && granted -> app = COMMITTING; local_commit = 1 }
  :: d_step { (app == WORKING || (app == ASKING && declined)) && session == OPEN -> session = PREPARED; app = WORKING }
  :: d_step { app == WORKING && session == PREPARED -> app = DONE; vote = 1; said_never = 1 }
  :: d_step { app <= ASKING -> app = DONE; said_never = 1 }
  /* Its COMMIT succeeds, is rejected, or fails with an error that proves nothing. */
  :: d_step { app == COMMITTING && session == COMMITTED -> app = DONE; report = 1; told[COMMITTED] = 1 }
  :: d_step { app == COMMITTING && session == ABORTED -> app = DONE; said_never = 1 }
  :: d_step { app == COMMITTING -> app = DONE; sent = 1 }
  :: d_step { app != DONE -> app = DONE }

  /* The database may still run the COMMIT after the application has died or sent SENT. */
  :: d_step { session == OPEN && local_commit -> session = COMMITTED }
  :: d_step { session == OPEN -> session = ABORTED }
  :: d_step { !restarted -> restarted = 1; session = (session == OPEN -> ABORTED : session) }
  :: d_step { restarted && session == ABORTED && !xid_reused -> xid_reused = 1 }
  :: d_step { granted && Finding != NONE && !found[Finding] -> found[Finding] = 1 }

  /* The log commits a record, or the term ends first. */
#ifdef ONE_PHASE_UNANNOUNCED
  :: d_step { term == 1 && !announced -> announced = 1 }
#endif
  :: d_step { term == 1 && phase == PROPOSED && !decided -> decided = 1 }
  :: d_step { unlogged[term] != NONE -> logged[term] = Learned(term); unlogged[term] = NONE }
  :: d_step { term < TERMS -> term++; leads[term] = 1; logged[term] = logged[term - 1] }

  :: else -> break
  od;

  /* All writers commit or none does, and a granted transaction has no DECIDE-C. */
  assert(session == COMMITTED || session == ABORTED);
  assert(!(other_writer || decided) || decided == (session == COMMITTED));
  assert(!(granted && decided));
  /* No client has received a wrong outcome. */
  assert(!told[COMMITTED] || session == COMMITTED);
  assert(!told[ABORTED] || session == ABORTED);
  /* If the application's last message reaches the last leader, only unprovable evidence leaves it UNKNOWN. */
  assert(Known(TERMS) != NONE || !(report || said_never || (sent && !found[UNPROVABLE])));
#ifdef REACH
  /* Must fail: the evidence proves a commit, although a leader has declined a duplicate of WANTED. */
  assert(!(sent && declined && logged[TERMS] == COMMITTED));
#endif
#ifdef REACH_FALLBACK
  /* Must fail: a declined transaction commits both writers in two phases. */
  assert(!(declined && other_writer && told[COMMITTED]));
#endif
}
