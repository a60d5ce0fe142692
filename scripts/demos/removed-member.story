# A member is removed while one of her changes is still on its way.

alice > /createAlbum club
alice > /addUser bob
alice > /addUser carol
bob > /enterAlbum club
carol > /enterAlbum club
carol > /addImage early.jpg

# Only Bob receives Carol's second photo. Alice removes her without having seen it.
demo > /split alice | bob carol
carol > /addImage late.jpg
bob > /why late.jpg
late.jpg is in club
alice > /removeUser carol --yes
demo > /heal

# What the removal had seen stays. The late photo is put on hold, also where it had been accepted already.
bob > /getImages
early.jpg
! late.jpg
bob > /why late.jpg
late.jpg is not in club
bob > /log --graph --limit 3
◌ ... carol added late.jpg (on hold

# Carol can add nothing more, and receives nothing more.
carol > /addImage again.jpg
error: ... removed
alice > /addImage after.jpg
carol > /getImages
early.jpg
! after.jpg
