package shop.orders;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.TableGenerator;

/** Hibernate commits the allocation of its id on another connection. */
@Entity(name = "shop_receipt")
public class Receipt {
  @Id
  @GeneratedValue(strategy = GenerationType.TABLE)
  @TableGenerator(table = "shop_ids", pkColumnName = "name", valueColumnName = "next_id",
      allocationSize = 1)
  public int id;
}
