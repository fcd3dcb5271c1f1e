/* Quorum three-phase commit (docs/internals/protocols.md section 7) of three databases, whose agents are the voters;
 * or, with -DGROUP, of two, where the group of coordinators is the third voter. Any two decide.
 *
 * Ballot 0 belongs to the leader that began the transaction, each higher one to whoever tries to end it
 * without that leader: an agent, or a later leader.
 *
 * A message is never taken away. Whoever is asked may look at it never, once or often, and late: so lost,
 * repeated, delayed and overtaken messages are covered, and networks cut in parts. An answer is counted as
 * soon as it is given, since a late answer changes nothing that a late question does not. What is forced
 * before it is answered survives a crash, so that most crashes are nothing but a delay.
 * Every step changes something for good. So each run ends, and only when nothing is left to do: what is
 * asserted at the end holds as soon as the failures are over.
 *
 * Bounded: one transaction, three voters of which one may die for ever, one change of the leader, and
 * BALLOTS ballots above 0. The proposer of the highest ballot does not die.
 *
 * Each `inline` is a transition of the product, whose source names it in a comment "Model: ...". All else is
 * what befalls it. tests/model/section lists the claims, and the seeded errors with their meanings.
 */
#ifndef BALLOTS
#define BALLOTS 2
#endif

#define COMMIT 1
#define ABORT 2

/* Votes. */
#define YES 1
#define REFUSED 2

/* Stages of a ballot. Ballot 0 elects nobody: meanwhile the leader counts votes. */
#define ELECTING 0
#define PROPOSING 1
#define DECIDED 2
#define OVER 3

/* ---- What a voter keeps in its journal ---- */
byte vote[3];
byte promised[3];              /* Takes part in no ballot below. */
byte accepted_in[3];           /* The last ballot in which it has accepted, + 1; 0: none. */
byte accepted[3];              /* What it has accepted there. */
byte ended[3];                 /* The outcome that it has carried out. */
bit dead[3];                   /* Never to come back. */
byte victim;                   /* Who may die so; 3: nobody. */

/* ---- What the proposer of a ballot keeps in memory ---- */
byte stage[BALLOTS + 1];
byte answered[BALLOTS + 1];    /* Who has answered the question of this stage: a set of bits. */
byte newest_in[BALLOTS + 1];   /* Of what those who promised have accepted, the last: as accepted_in, */
byte newest[BALLOTS + 1];      /* and as accepted. */
byte value[BALLOTS + 1];       /* What it proposes, then the outcome. */

/* ---- The log of the group ---- */
bit begin_proposed;
bit begin_in_flight;
bit begun;                     /* QBEGIN is committed. */
bit led_anew;                  /* Another leader leads; the first one may not have noticed. */

#ifdef GROUP
/* The group is voter 2. Its journal is the log, to which only the leader of the day can add, and which no agent
 * can ask. So it matters who proposes. */
#define AN_AGENT 0
#define FIRST_LEADER 1
#define LATER_LEADER 2
byte proposer[BALLOTS + 1];
#define IsGroup(i) ((i) == 2)
#define Reaches(b, i) (!IsGroup(i) || proposer[b] == FIRST_LEADER + led_anew)
#else
#define IsGroup(i) (0)
#define Reaches(b, i) (1)
#endif
#ifdef GROUP_PROMISES_FROM_MEMORY
byte old_accepted_in;          /* What the first leader still believes when another one leads. */
byte old_accepted;
#define FromMemory(b, i) (IsGroup(i) && proposer[b] == FIRST_LEADER && led_anew)
#define ReachesPromise(b, i) (Reaches(b, i) || FromMemory(b, i))
#define KnownIn(i, b) (FromMemory(b, i) -> old_accepted_in : accepted_in[i])
#define Known(i, b) (FromMemory(b, i) -> old_accepted : accepted[i])
#define Keeps(i) (!IsGroup(i))
#else
#define ReachesPromise(b, i) Reaches(b, i)
#define KnownIn(i, b) accepted_in[i]
#define Known(i, b) accepted[i]
#define Keeps(i) (1)
#endif

byte told;                     /* The outcome that is sent to everybody. */
byte outcome;                  /* For the assertions alone: the first that anybody took for decided. */

#define Bit(i) (1 << (i))
#define Majority(set) ((set) == 3 || (set) == 5 || (set) == 6 || (set) == 7)
#define Decide(v) assert(outcome == 0 || outcome == (v)); outcome = (v)
/* So that states that differ in nothing of use are one. */
#define ForgetAnswers(b) answered[b] = 0; newest_in[b] = 0; newest[b] = 0

#ifdef PROMISE_IGNORED
#define MayAccept(i, b) (1)
#else
#define MayAccept(i, b) (promised[i] <= (b))
#endif
#ifdef COUNTS_HEADS
byte commits[BALLOTS + 1];
#define Choice(b) (commits[b] >= 2 -> COMMIT : ABORT)
#else
#define Choice(b) (newest_in[b] != 0 -> newest[b] : ABORT)
#endif
#ifdef DEAF
#define Listens(b) ((b) != 0 && stage[b] == ELECTING)
#else
#define Listens(b) (((b) != 0 && stage[b] == ELECTING) || stage[b] == PROPOSING)
#endif
#ifdef EARLY_PRE_COMMIT
#define MayPreCommit (begin_proposed)
#else
#define MayPreCommit (begun)
#endif
#ifdef PRESUMES_ABORT
#define MayPresume (1)
#else
#define MayPresume (!begun)
#endif
#ifdef UNFORCED_VOTE
bit said_yes;                  /* Voter 2 has, and keeps no word of it. */
#define VotedYes(i) (vote[i] == YES || ((i) == 2 && said_yes))
#else
#define VotedYes(i) (vote[i] == YES)
#endif
bit journal_lost;              /* Once, and only with a seeded error. */

/* ---- Voters ---- */

inline Bind(i) {
  d_step { !dead[i] && vote[i] == 0 -> vote[i] = YES }
}

/* It votes no, or is asked by a proposer before it has voted. */
inline Refuse(i) {
  d_step { !dead[i] && vote[i] == 0 -> vote[i] = REFUSED; ended[i] = ABORT }
}

inline Promise(i, b) {
  d_step {
    !dead[i] && vote[i] == YES && ended[i] == 0 && promised[i] <= b && ReachesPromise(b, i) &&
      stage[b] == ELECTING && !(answered[b] & Bit(i)) ->
    promised[i] = (Keeps(i) -> b : promised[i]);
    CountPromise(i, b)
  }
}

inline Accept(i, b) {
  d_step {
    !dead[i] && vote[i] != 0 && ended[i] == 0 && MayAccept(i, b) && Reaches(b, i) &&
      stage[b] != ELECTING && value[b] != 0 && accepted_in[i] != b + 1 ->
    if
    :: promised[i] < b -> promised[i] = b
    :: else
    fi;
    accepted_in[i] = b + 1;
    accepted[i] = value[b];
    CountAccepted(i, b)
  }
}

inline Learn(i) {
  d_step {
    !dead[i] && ended[i] == 0 && told != 0 && !IsGroup(i) ->
    assert(told == ABORT || VotedYes(i) || journal_lost);
    ended[i] = told
  }
}

/* ---- Proposers ---- */

/* With the promises of a majority it proposes what was accepted last; if nothing was, abort. */
inline CountPromise(i, b) {
#ifdef GROUP                   /* A leader has one ballot at a time. */
  if
  :: proposer[b] == FIRST_LEADER && stage[0] != OVER -> ForgetAnswers(0); stage[0] = OVER
  :: else
  fi;
  if
  :: b == 2 && proposer[1] != AN_AGENT && proposer[1] == proposer[2] && stage[1] != OVER ->
     ForgetAnswers(1); stage[1] = OVER
  :: else
  fi;
#endif
  answered[b] = answered[b] | Bit(i);
  if
  :: KnownIn(i, b) > newest_in[b] -> newest[b] = Known(i, b); newest_in[b] = KnownIn(i, b)
  :: else
  fi;
#ifdef COUNTS_HEADS
  commits[b] = commits[b] + (accepted[i] == COMMIT -> 1 : 0);
#endif
  if
  :: Majority(answered[b]) -> value[b] = Choice(b); ForgetAnswers(b); stage[b] = PROPOSING
  :: else
  fi
}

inline CountAccepted(i, b) {
  if
  :: stage[b] == PROPOSING ->
     answered[b] = answered[b] | Bit(i);
     if
     :: Majority(answered[b]) -> Decide(value[b]); ForgetAnswers(b); stage[b] = DECIDED
     :: else
     fi
  :: else
  fi
}

#define Knows(i, v) (!dead[i] && ended[i] == (v))
/* Some voter knows the outcome, or has refused. */
inline HearOutcome(b, v) {
  d_step {
    Listens(b) && (Knows(0, v) || Knows(1, v) || Knows(2, v)) ->
    Decide(v); value[b] = 0; ForgetAnswers(b); stage[b] = OVER; told = v
  }
}

inline TellOutcome(b) {
  d_step { stage[b] == DECIDED -> stage[b] = OVER; told = value[b] }
}

/* ---- Leaders ---- */

inline ProposeBegin() {
  d_step { stage[0] == ELECTING && !begin_proposed -> begin_proposed = 1; begin_in_flight = !led_anew }
}

inline PreCommit() {
  d_step {
    stage[0] == ELECTING && VotedYes(0) && VotedYes(1) && VotedYes(2) && MayPreCommit ->
    value[0] = COMMIT; stage[0] = PROPOSING
  }
}

/* A no, a time-out or a rollback. */
inline Abort() {
  d_step { stage[0] == ELECTING -> Decide(ABORT); value[0] = ABORT; stage[0] = DECIDED }
}

inline PresumeAbort() {
  d_step { led_anew && MayPresume && told == 0 -> Decide(ABORT); told = ABORT }
}

#define EachVoter(T) :: T(0) :: T(1) :: T(2)
#define EachVoterIn(T, b) :: T(0, b) :: T(1, b) :: T(2, b)

init {
#ifdef PRE_COMMITTED           /* Begins there, and nobody dies for ever: leaves room for a third rival. */
  d_step { victim = 3; vote[0] = YES; vote[1] = YES; vote[2] = YES; begin_proposed = 1; begun = 1; led_anew = 1;
    value[0] = COMMIT; stage[0] = PROPOSING }
#else
  if
  :: victim = 0 :: victim = 1 :: victim = 3
#ifndef GROUP
  :: victim = 2
#endif
  fi;
#endif
#ifdef GROUP
  d_step { vote[2] = YES; proposer[0] = FIRST_LEADER }
  if :: proposer[1] = AN_AGENT :: proposer[1] = FIRST_LEADER :: proposer[1] = LATER_LEADER fi;
  if :: proposer[2] = AN_AGENT :: proposer[2] = FIRST_LEADER :: proposer[2] = LATER_LEADER fi;
#endif
  do
  EachVoter(Bind) EachVoter(Refuse) EachVoter(Learn)
  :: ProposeBegin() :: PreCommit() :: Abort() :: PresumeAbort()
  EachVoterIn(Accept, 0) :: HearOutcome(0, COMMIT) :: HearOutcome(0, ABORT) :: TellOutcome(0)
  EachVoterIn(Promise, 1) EachVoterIn(Accept, 1) :: HearOutcome(1, COMMIT) :: HearOutcome(1, ABORT) :: TellOutcome(1)
#if BALLOTS > 1
  EachVoterIn(Promise, 2) EachVoterIn(Accept, 2) :: HearOutcome(2, COMMIT) :: HearOutcome(2, ABORT) :: TellOutcome(2)
#endif
#if BALLOTS > 2
  EachVoterIn(Promise, 3) EachVoterIn(Accept, 3) :: HearOutcome(3, COMMIT) :: HearOutcome(3, ABORT) :: TellOutcome(3)
#endif

  /* The log commits the entry, or another leader comes and finds it or not. */
  :: d_step { begin_in_flight -> begin_in_flight = 0; begun = 1 }
  :: atomic { !led_anew ->
#ifdef GROUP_PROMISES_FROM_MEMORY
       old_accepted_in = accepted_in[2]; old_accepted = accepted[2];
#endif
       if :: begin_in_flight -> begun = 1 :: skip fi; begin_in_flight = 0; led_anew = 1 }

  /* Proposers die, or give up before a higher ballot. */
  :: d_step { stage[0] != OVER -> ForgetAnswers(0); stage[0] = OVER }
#if BALLOTS > 1
  :: d_step { stage[1] != OVER -> ForgetAnswers(1); stage[1] = OVER }
#endif
#if BALLOTS > 2
  :: d_step { stage[2] != OVER -> ForgetAnswers(2); stage[2] = OVER }
#endif

  :: d_step { victim != 3 && !dead[victim] -> dead[victim] = 1;
       promised[victim] = 0; accepted_in[victim] = 0; accepted[victim] = 0 }

  /* Seeded errors of voters, whose crash then loses something. */
#ifdef UNFORCED_VOTE
  :: d_step { !dead[2] && vote[2] == 0 && !said_yes -> said_yes = 1 }
#endif
#ifdef UNFORCED_ACCEPT
  :: d_step { !journal_lost && accepted_in[0] != 0 && ended[0] == 0 ->
       journal_lost = 1; accepted_in[0] = 0; accepted[0] = 0 }
#endif
#ifdef UNFORCED_PROMISE
  :: d_step { !journal_lost && promised[0] != 0 && ended[0] == 0 ->
       journal_lost = 1; promised[0] = (accepted_in[0] != 0 -> accepted_in[0] - 1 : 0) }
#endif
#ifdef LOST_JOURNAL_REFUSES
  :: d_step { !journal_lost && vote[0] == YES && ended[0] == 0 ->
       journal_lost = 1; vote[0] = 0; promised[0] = 0; accepted_in[0] = 0; accepted[0] = 0 }
#endif
#ifdef FORGOTTEN_REFUSES
  :: d_step { !journal_lost && ended[0] != 0 && ended[1] != 0 && ended[2] != 0 ->
       journal_lost = 1; vote[0] = 0; promised[0] = 0; accepted_in[0] = 0; accepted[0] = 0; ended[0] = 0 }
#endif
#ifdef TIME_OUT_DECIDES
  :: d_step { stage[1] == ELECTING && answered[1] != 0 ->
       value[1] = (newest[1] == COMMIT -> COMMIT : ABORT); Decide(value[1]);
       ForgetAnswers(1); stage[1] = DECIDED }
#endif
  :: else -> break
  od;

  /* Nobody who lives is left in doubt, and all agree with each other and with what anybody was told. */
#ifdef GROUP                   /* Once a leader that leads goes on asking. */
#define Settled(i) (dead[i] || ended[i] != 0 || IsGroup(i) || proposer[BALLOTS] != LATER_LEADER)
#else
#define Settled(i) (dead[i] || ended[i] != 0)
#endif
  assert(Settled(0) && Settled(1) && Settled(2));
  assert(ended[0] == 0 || ended[0] == outcome || (outcome == 0 && ended[0] == ABORT));
  assert(ended[1] == 0 || ended[1] == outcome || (outcome == 0 && ended[1] == ABORT));
  assert(ended[2] == 0 || ended[2] == outcome || (outcome == 0 && ended[2] == ABORT));
#ifdef REACH
  /* Not so: without the leader, and with the third voter gone, the other two can still commit. */
  assert(!(outcome == COMMIT && victim == 2 && dead[2] &&
    accepted_in[0] == BALLOTS + 1 && accepted_in[1] == BALLOTS + 1));
#endif
}
