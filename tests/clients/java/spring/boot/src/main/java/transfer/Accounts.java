package transfer;

import org.springframework.data.jpa.repository.JpaRepository;

/** Uses the entity manager factory that Boot configures. */
interface Accounts extends JpaRepository<Account, Long> {}
